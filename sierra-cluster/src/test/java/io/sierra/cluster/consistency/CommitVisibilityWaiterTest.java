package io.sierra.cluster.consistency;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.TestCluster;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CommitVisibilityWaiterTest {
    private static final long TIMEOUT_SECONDS = 10;

    @TempDir Path directory;

    private static long inSeconds(long seconds) {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void whenVisible_onLaggingNode_waitsForEventsOrTimeout() throws Exception {
        try (LocalNode node = LocalNode.open(NodeOptions.in(directory))) {
            Map<Integer, Long> late = new HashMap<>();
            CommitVisibilityWaiter visibility =
                    new CommitVisibilityWaiter(
                            node.partitioning(),
                            node.reader(),
                            (partitionId, end, isLate) -> {
                                if (isLate) {
                                    late.put(partitionId, end);
                                }
                            },
                            Duration.ofSeconds(TIMEOUT_SECONDS),
                            System::nanoTime);
            int partition = node.partitioning().partitionOf(StreamId.of("s").defaultPartitionKey());
            AtomicInteger first = new AtomicInteger();
            AtomicLong second = new AtomicLong();
            visibility.whenVisible(partition, 1, first::incrementAndGet);
            visibility.whenVisible(
                    partition, 2, () -> second.set(late.getOrDefault(partition, 0L)));
            visibility.onTick(inSeconds(TIMEOUT_SECONDS / 2));
            assertThat(first).hasValue(0);

            var _ = TestCluster.append(node, "s", new ExpectedVersion.Any(), null);
            visibility.onBatchCommitted(node.partitioning().bucketOf(partition));
            assertThat(first).hasValue(1);
            assertThat(second).hasValue(0);

            visibility.onTick(inSeconds(TIMEOUT_SECONDS + 1));
            assertThat(first).hasValue(1);
            assertThat(second).as("end that readers ask others for by then").hasValue(2);
        }
    }

    @Test
    void onBatch_skipsPartitionsWhoseWaitersAreReleased() throws Exception {
        try (LocalNode node = LocalNode.open(NodeOptions.in(directory))) {
            AtomicInteger visits = new AtomicInteger();
            CommitVisibilityWaiter visibility =
                    new CommitVisibilityWaiter(
                            node.partitioning(),
                            node.reader(),
                            (_, _, _) -> {},
                            Duration.ZERO,
                            visits::incrementAndGet);
            int partitions = node.partitioning().partitionCount();
            AtomicInteger released = new AtomicInteger();
            for (int id = 0; id < partitions; id++) {
                visibility.whenVisible(id, 1, released::incrementAndGet);
            }
            visibility.onTick(partitions);
            assertThat(released).hasValue(partitions);

            visits.set(0); // each visit reads the clock
            visibility.onBatchCommitted(0);
            assertThat(visits).hasValue(0);
        }
    }
}
