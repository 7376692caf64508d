package io.sierra.consumers.subscription;

import static io.sierra.cluster.commit.CommitPublisher.NO_VERSION;
import static io.sierra.consumers.subscription.PartitionAvailabilityCache.FEW_PARTITIONS;
import static io.sierra.consumers.subscription.PartitionAvailabilityCache.MAX_AGE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.remote.NodeReader;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that the cache saves the checks of all partitions, and outlives no known failure. */
final class PartitionAvailabilityCacheTest {
    private static final int PARTITIONS = 64;
    private static final int NONE = -1;

    private List<Integer> heard = List.of(0, 1, 2);
    private int offlineId = NONE;
    private int checks;
    private long version;
    private long nowNanos;

    /** Three nodes, which lead the partitions in turn. */
    private final LeaderConnectivity connectivity =
            new LeaderConnectivity() {
                @Override
                public int firstUnreachablePartition(int[] partitionIds) {
                    return IntStream.of(partitionIds)
                            .filter(id -> !heard.contains(id % 3))
                            .findFirst()
                            .orElse(COMPLETE);
                }

                @Override
                public List<Integer> reachableNodes() {
                    return heard;
                }

                @Override
                public Duration isolationTimeout() {
                    return Duration.ZERO;
                }
            };

    private final PartitionAvailabilityCache cache =
            new PartitionAvailabilityCache(
                    PARTITIONS,
                    NodeReader.standalone(new FakeLog(PARTITIONS)),
                    this::isOnline,
                    () -> connectivity,
                    () -> version,
                    () -> nowNanos);

    private boolean isOnline(int partitionId) {
        checks++;
        return partitionId != offlineId;
    }

    @Test
    void unchangedNode_isCheckedOnce() {
        for (int i = 0; i < 100; i++) {
            assertThat(cache.areAvailable(PARTITIONS)).isTrue();
            assertThat(cache.areNear(PARTITIONS)).isTrue();
        }
        assertThat(checks).isEqualTo(PARTITIONS);
    }

    @Test
    void consumerOfFewPartitions_causesNoChecks() {
        assertThat(cache.areAvailable(FEW_PARTITIONS)).isFalse();
        assertThat(checks).isZero();
    }

    @Test
    void storeFailure_takesEffectAtOnce() {
        assertThat(cache.areOnline(PARTITIONS)).isTrue();
        version = NO_VERSION;
        assertThat(cache.areOnline(PARTITIONS)).isFalse();
        assertThat(cache.areAvailable(PARTITIONS)).isFalse();
    }

    @Test
    void newVersion_takesEffectAtOnce() {
        assertThat(cache.areAvailable(PARTITIONS)).isTrue();
        offlineId = 7;
        version++;
        assertThat(cache.areAvailable(PARTITIONS)).isFalse();
        offlineId = NONE;
        version++;
        assertThat(cache.areAvailable(PARTITIONS)).isTrue();
    }

    @Test
    void silentNode_takesEffectAtOnce() {
        assertThat(cache.areAvailable(PARTITIONS)).isTrue();
        heard = List.of(0, 1);
        assertThat(cache.areAvailable(PARTITIONS)).isFalse();
        assertThat(cache.areOnline(PARTITIONS)).isTrue();
    }

    @Test
    void changeWithoutAVersion_takesEffectAtTheMaximumAge() {
        assertThat(cache.areOnline(PARTITIONS)).isTrue();
        offlineId = 7;
        nowNanos += MAX_AGE_NANOS;
        assertThat(cache.areOnline(PARTITIONS)).isFalse();
    }
}
