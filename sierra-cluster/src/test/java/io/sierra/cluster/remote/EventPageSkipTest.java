package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.MessageWriter;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EventPageSkipTest {
    /** A read that started inside a skipped range would take the rest of the range for a gap. */
    @ParameterizedTest
    @CsvSource({"10,false", "11,true", "19,true", "20,false"})
    void skipsAcross_isTrueOnlyInsideTheRange(long sequence, boolean expected) {
        MessageWriter out = new MessageWriter(0);
        EventPage.writeSkipped(10, 20, out);
        assertThat(new EventPage(ByteBuffer.wrap(out.toBytes())).skipsAcross(sequence))
                .isEqualTo(expected);
    }
}
