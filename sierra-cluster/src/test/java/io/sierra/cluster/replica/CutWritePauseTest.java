package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.transport.SendRoundProbe;
import io.sierra.storage.concurrent.PerThreadBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CutWritePauseTest {
    @Test
    void pausedThread_doesNotKeepItsReportInTheBatch() {
        SendRoundProbe round = new SendRoundProbe();
        List<Boolean> batchedReports = new ArrayList<>();
        CutWritePause pause =
                new CutWritePause(
                        System.nanoTime() + TimeUnit.HOURS.toNanos(1),
                        _ -> batchedReports.add(round.queueMessage() && round.awaitsFlush()),
                        () -> {});
        pause.begin(1);
        pause.resumeWrites();

        var _ = PerThreadBatch.begin();
        try {
            pause.block(List.of());
            assertThat(batchedReports).containsExactly(true);
            assertThat(round.awaitsFlush()).isFalse();
        } finally {
            PerThreadBatch.end();
        }
    }
}
