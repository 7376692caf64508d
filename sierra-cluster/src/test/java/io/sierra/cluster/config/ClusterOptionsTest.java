package io.sierra.cluster.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClusterOptionsTest {
    /** A replication factor of 0 selects the default. */
    @ParameterizedTest
    @CsvSource({"0, 2, 2", "0, 3, 3", "0, 5, 3", "2, 5, 2", "5, 5, 5", "5, 3, 3"})
    void replicationFactor_isCappedAtTheNodeCount(int factor, int nodes, int copies) {
        assertThat(options(factor, false, null).effectiveReplicationFactor(nodes))
                .isEqualTo(copies);
    }

    @Test
    void multicast_withClusterKeys_isRejected() {
        assertThat(options(0, true, null).multicast()).isTrue();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> options(0, true, Path.of("keys")))
                .withMessage(
                        "multicast discovery bypasses the cluster keys: list the peers instead");
    }

    private static ClusterOptions options(int factor, boolean multicast, @Nullable Path keys) {
        return new ClusterOptions(
                0,
                2,
                factor,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 7000),
                List.of(),
                multicast,
                keys,
                /* moveBytesPerSecond= */ 1,
                "",
                /* tlsAddress= */ "",
                "",
                Duration.ZERO);
    }
}
