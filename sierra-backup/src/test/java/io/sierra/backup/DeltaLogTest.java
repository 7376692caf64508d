package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class DeltaLogTest {
    @Test
    void summary_coversAllPagesOfTheListing() throws IOException {
        DeltaLog log = new DeltaLog(new FaultyObjectStore(() -> Instant.EPOCH));
        for (int number = 1; number <= 20_010; number++) {
            log.createPart(number, /* id= */ 1, /* part= */ 0, ByteBuffer.allocate(0));
        }
        DeltaLog.Summary before = log.summarize(1, 20_010);
        log.deletePart(20_005, /* id= */ 1, /* part= */ 0);

        assertThat(before.bytes()).isEqualTo(20_009L * Integer.BYTES);
        assertThat(log.summarize(1, 20_010).hash()).isNotEqualTo(before.hash());
    }
}
