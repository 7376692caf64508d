package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DormancyMonitorTest {
    private static final long LATER = TimeUnit.MINUTES.toNanos(1);

    @Test
    void heartbeatOfAnOlderRelease_wakesThePartitions() {
        List<Boolean> changes = new ArrayList<>();
        DormancyMonitor monitor = new DormancyMonitor(0, _ -> true, changes::add, 0);
        int olderLength = 1 + Long.BYTES + ClockSkewEstimator.LENGTH;
        for (int length : new int[] {olderLength + 2, olderLength}) {
            byte[] heartbeat = new byte[length];
            Arrays.fill(heartbeat, (byte) 1);
            monitor.onHeartbeat(1, heartbeat);
            monitor.onTick(LATER, Set.of(0, 1), /* isHealthy= */ true);
        }

        assertThat(changes).containsExactly(true, false);
    }
}
