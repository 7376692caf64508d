package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.imports.RecordReadAhead.Parsed;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RecordReadAheadTest {
    private final AtomicLong read = new AtomicLong();

    /** Returns blank lines, and a line that it cannot parse with the given number. */
    private RecordReadAhead withInvalidLineAt(long invalid) {
        return new RecordReadAhead(() -> {
            long number = read.incrementAndGet();
            byte[] text = (number == invalid ? "invalid" : " ").getBytes(UTF_8);
            ChunkedBuffer line = new ChunkedBuffer();
            line.write(text, 0, text.length);
            return new Parsed(number, number, line, /* event= */ null, /* error= */ null);
        });
    }

    @Test
    void records_arriveInOrder_andFewAreReadAhead() {
        try (RecordReadAhead ahead = withInvalidLineAt(7_000)) {
            for (long number = 1; number <= 20_000; number++) {
                assertThat(ahead.next().number()).isEqualTo(number);
            }
        }

        assertThat(read.get()).isBetween(20_001L, 24_000L);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 1_999, 2_000, 2_001, 4_000, 5_000})
    void nothingIsReadAfterAnUnparsedLine_untilTheCallerContinues(long invalid) {
        try (RecordReadAhead ahead = withInvalidLineAt(invalid)) {
            for (long number = 1; number <= invalid; number++) {
                assertThat(ahead.next().number()).isEqualTo(number);
            }
        }

        assertThat(read.get()).isEqualTo(invalid);
    }
}
