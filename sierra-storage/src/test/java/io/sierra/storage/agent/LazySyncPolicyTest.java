package io.sierra.storage.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests crashes under the sync policies that acknowledge an append before it is synced. */
final class LazySyncPolicyTest {
    private static final int CRASHES = 100;

    @Test
    void powerLoss_dropsOnlyAppendsSinceTheLastSync() throws IOException {
        try (TestStore disk = new TestStore(2)) {
            acknowledge(disk, 0, "old");
            acknowledge(disk, 1, "old");
            disk.bucket().sync();
            acknowledge(disk, 0, "young");
            assertThat(disk.payloads(0)).containsExactly("old", "young");
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("old");
            assertThat(disk.payloads(1)).containsExactly("old");
            assertThat(disk.findings()).isEmpty();
        }
    }

    /** The disk may have persisted later appends but not the first. */
    @Test
    @SystemTest
    void powerLoss_leavesNoGapOrCorruption() throws IOException {
        Set<Integer> survivors = new HashSet<>();
        for (int seed = 0; seed < CRASHES; seed++) {
            try (TestStore disk = new TestStore(2)) {
                List<String> told = new ArrayList<>();
                for (int i = 0; i < 8; i++) {
                    String payload =
                            i + "x".repeat(200); // some frames share a sector, and some span two
                    acknowledge(disk, 0, payload);
                    acknowledge(disk, 1, payload);
                    told.add(StoredEvent.digest(TestEventFactory.utf8(payload)));
                }
                disk.losePower(new Random(seed));
                disk.start();
                assertThat(disk.findings()).allMatch(text -> text.contains("never synced"));
                survivors.add(disk.payloads(0).size());
                for (int partitionId = 0; partitionId < 2; partitionId++) {
                    List<String> left = disk.payloads(partitionId);
                    assertThat(left).isEqualTo(told.subList(0, left.size()));
                    assertThat(disk.append(partitionId, "next").firstPartitionSequence())
                            .isEqualTo(left.size());
                }
            }
        }
        assertThat(survivors).hasSizeGreaterThan(2);
    }

    @Test
    void killedProcess_losesNoEvents() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            acknowledge(disk, 0, "a");
            acknowledge(disk, 0, "b");
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly("a", "b");
        }
    }

    @Test
    void cleanShutdown_syncsAllAppends() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            acknowledge(disk, 0, "a");
            disk.shutDown();
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("a");
        }
    }

    private static void acknowledge(TestStore disk, int partitionId, String payload)
            throws IOException {
        disk.writeUnsynced(partitionId, payload);
        disk.commitUnsynced();
    }
}
