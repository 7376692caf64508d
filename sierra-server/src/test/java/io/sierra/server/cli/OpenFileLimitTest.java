package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.tools.CommandFailedException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OpenFileLimitTest {
    private static final String HEADER =
            "Limit                     Soft Limit           Hard Limit           Units";

    @Test
    void parsingProcLimits_returnsTheSoftLimit() {
        String line = "Max open files            1024                 524288               files";

        assertThat(OpenFileLimit.of(List.of(HEADER, line)).files()).isEqualTo(1_024);
    }

    @Test
    void unlimitedOrUnknownLimit_isMaxValue() {
        String line = "Max open files            unlimited            unlimited            files";

        assertThat(OpenFileLimit.of(List.of(line)).files()).isEqualTo(Long.MAX_VALUE);
        assertThat(OpenFileLimit.of(List.of(HEADER)).files()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void limitTooLow_errorStatesActualAndRequiredLimit() {
        assertThat(new OpenFileLimit(40).problem()).contains("40", "112", "ulimit -n");
        assertThat(new OpenFileLimit(112).problem()).isNull();
    }

    @Test
    void connections_reservesFilesForBucketsAndEventLoops() {
        int needed = 200 + 4 * 4 + 3 * 2;

        assertThat(new OpenFileLimit(1_024).connections(10_000, 4, 2, 200))
                .isEqualTo(1_024 - needed);
        assertThat(new OpenFileLimit(1_024).connections(100, 4, 2, 200)).isEqualTo(100);
        assertThat(new OpenFileLimit(150).connections(100, 4, 2, 200)).isEqualTo(16);
        assertThat(new OpenFileLimit(Long.MAX_VALUE).connections(10_000, 4, 2, 200))
                .isEqualTo(10_000);
    }

    @Test
    void connections_limitTooLow_throws() {
        assertThatThrownBy(() -> new OpenFileLimit(149).connections(10_000, 4, 2, 200))
                .isInstanceOf(CommandFailedException.class)
                .hasMessageContainingAll("149", "150", "ulimit -n");
    }
}
