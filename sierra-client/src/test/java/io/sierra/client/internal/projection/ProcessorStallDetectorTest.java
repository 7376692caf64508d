package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.resp.StoredEvent;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProcessorStallDetectorTest {
    private final PartitionQueue first = queue(0);
    private final PartitionQueue second = queue(1);
    private final Map<Integer, Long> ends = new HashMap<>();
    private long successes;
    private long ticks;
    private final ProcessorStallDetector monitor =
            new ProcessorStallDetector(
                    Map.of(0, first, 1, second), () -> successes, () -> ticks, () -> ends);

    private static PartitionQueue queue(int partition) {
        return new PartitionQueue(
                partition,
                AnchoredCheckpoint.at(0),
                SelectionRegistry.NONE,
                new QueueMemoryLimiter());
    }

    private int stallsInOneMinute(Runnable beforeEachCheck) {
        int stalls = 0;
        for (int time = 0; time <= 60; time += ProcessorStallDetector.PERIOD_SECONDS) {
            beforeEachCheck.run();
            stalls += monitor.check() ? 1 : 0;
        }
        return stalls;
    }

    @Test
    void idleOrAdvancingProcessor_isNotStalled() {
        assertThat(stallsInOneMinute(() -> ticks++)).isZero();
        ends.putAll(Map.of(0, 100L, 1, 100L));
        assertThat(stallsInOneMinute(() -> successes++)).isZero();
        assertThat(stallsInOneMinute(() -> second.skipTo(AnchoredCheckpoint.at(++ticks)))).isZero();
        assertThat(monitor.stall()).isEmpty();
    }

    @Test
    void silentSubscription_isReportedOnce_untilItAdvances() {
        ends.put(1, 5L);
        assertThat(stallsInOneMinute(() -> ticks++)).isOne();
        assertThat(monitor.stall())
                .isEqualTo(
                        "no progress for 60 seconds: event 0 of partition 1 has not been received");
        second.skipTo(AnchoredCheckpoint.at(1));
        assertThat(monitor.stall()).isEmpty();
    }

    @Test
    void stuckHandler_isReported_whileOtherPartitionsSkipEvents() {
        byte[] nothing = {};
        assertThat(
                        first.add(
                                new StoredEvent(
                                        new UUID(1, 1), 0, 0, 0, 0, "a", "E", nothing, nothing)))
                .isTrue();
        ends.putAll(Map.of(0, 100L, 1, 100L));
        assertThat(stallsInOneMinute(() -> second.skipTo(AnchoredCheckpoint.at(++ticks)))).isOne();
        assertThat(monitor.stall()).endsWith("partition 0 has not been handled");
    }

    @Test
    void eventThatAnotherReleaseHasHandled_isNoBacklog() {
        byte[] nothing = {};
        assertThat(
                        first.stopBefore(
                                new StoredEvent(
                                        new UUID(1, 1), 0, 0, 0, 0, "a", "E", nothing, nothing)))
                .isTrue();
        first.moveTo(AnchoredCheckpoint.at(1));
        ends.put(0, 1L);
        assertThat(stallsInOneMinute(() -> ticks++)).isZero();
    }

    @Test
    void stuckProcessorThread_isReported() {
        assertThat(stallsInOneMinute(() -> {})).isOne();
        assertThat(monitor.stall()).endsWith("has not returned");
    }
}
