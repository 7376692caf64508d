package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.membership.NoLeaderException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ClusterAdminTest {
    private final ClusterThread thread = new ClusterThread();
    private Duration waited = Duration.ZERO;

    @AfterEach
    void close() {
        thread.close();
    }

    private String failFor(int seconds, IOException failure) throws IOException {
        Callable<String> task =
                () -> {
                    if (waited.toSeconds() < seconds) {
                        throw failure;
                    }
                    return "removed";
                };
        return ClusterAdmin.retryDuringElection(
                () -> thread.call(task), nanos -> waited = waited.plusNanos(nanos));
    }

    @Test
    void election_isAwaited() throws IOException {
        assertThat(failFor(3, new NoLeaderException("no leader"))).isEqualTo("removed");
        assertThat(waited).hasSeconds(3);
    }

    @Test
    void endlessElection_failsAfterTenSeconds() {
        assertThatThrownBy(() -> failFor(60, new NoLeaderException("no leader")))
                .hasMessage("no leader");
        assertThat(waited).hasSeconds(10);
    }

    @Test
    void otherFailure_isReportedAtOnce() {
        assertThatThrownBy(() -> failFor(3, new IOException("no quorum"))).hasMessage("no quorum");
        assertThat(waited).isZero();
    }
}
