package io.sierra.storage.compaction;

import static io.sierra.storage.testing.TombstoneFixture.AMPLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.TombstoneFixture;
import io.sierra.storage.testing.TombstoneFixture.Machine;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.LongRunningTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs replicas with a million trims in a child JVM that has a server's smallest heap. */
@LongRunningTest
final class MillionTombstonesTest {
    @Test
    void smallestHeap_holdsAMillionTrims(@TempDir Path directory) throws Exception {
        Process program =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                "-Xmx112m",
                                "-XX:+UseSerialGC",
                                "-XX:+ExitOnOutOfMemoryError",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Replicas.class.getName(),
                                directory.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            List<String> output = program.inputReader().lines().toList();
            assertThat(program.waitFor()).as(() -> String.join("\n", output)).isZero();
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    /** The leader shares the heap of the replica under test. */
    static final class Replicas {
        private static final int TRIMS = 1_000_000;
        private static final int TRIMS_PER_ROUND = 10_000;
        private static final int CHECKED_STEP = 97;
        private static final StoreOptions OPTIONS =
                StoreOptions.defaults()
                        .withPartitioning(1, 1)
                        .withSegmentSizeBytes(16 << 20)
                        .withIndexBytes(8 << 20)
                        .withCacheBytes(1 << 20)
                        .withEraseDelayMillis(TombstoneFixture.HOUR);

        private final Path directory;
        private final AtomicLong leaderClock = new AtomicLong(TombstoneFixture.START_MILLIS);

        private Replicas(Path directory) {
            this.directory = directory;
        }

        public static void main(String[] arguments) throws IOException {
            Replicas replicas = new Replicas(Path.of(arguments[0]));
            replicas.followWithoutCompaction();
            replicas.restartWithoutCompaction();
            replicas.copyOldTrims();
            replicas.restartWithoutCheckpoint();
        }

        private Machine leader() throws IOException {
            return new Machine(FileDevice.open(directory.resolve("leader")), OPTIONS, leaderClock);
        }

        private Machine machine(String name) throws IOException {
            return new Machine(FileDevice.open(directory.resolve(name)), OPTIONS);
        }

        private void followWithoutCompaction() throws IOException {
            try (TombstoneFixture leader = leader().start(AMPLE_BYTES);
                    TombstoneFixture voter = machine("voter").startReplica(AMPLE_BYTES)) {
                List<EncodedEntry> entries = new ArrayList<>();
                leader.bucket.setAppendListener(entries::add);
                for (int first = 0; first < TRIMS; first += TRIMS_PER_ROUND) {
                    leader.deleteCarts(first, first + TRIMS_PER_ROUND);
                    voter.receive(entries);
                    entries.clear();
                    leader.compactAll();
                }
                assertThat(voter.pending()).isEqualTo(TRIMS);
                voter.assertCartsHidden(TRIMS, CHECKED_STEP);
            }
        }

        private void restartWithoutCompaction() throws IOException {
            try (TombstoneFixture voter = machine("voter").startReplica(AMPLE_BYTES)) {
                assertThat(voter.pending()).isEqualTo(TRIMS);
                voter.assertCartsHidden(TRIMS, CHECKED_STEP);
            }
        }

        private void copyOldTrims() throws IOException {
            Machine joining = machine("copy");
            joining.clock().set(leaderClock.get());
            try (TombstoneFixture leader = leader().start(AMPLE_BYTES);
                    TombstoneFixture copy = joining.startReplica(AMPLE_BYTES)) {
                while (copy.bucket.lastLogIndex(0) < leader.bucket.lastLogIndex(0)) {
                    long next = copy.bucket.lastLogIndex(0) + 1;
                    copy.receive(leader.bucket.replicatedLogs().read(0, next, 400_000));
                    while (copy.bucket.isReclaimingTombstoneMemory()) {
                        copy.pass(1_000);
                    }
                }
                copy.compactAll();
                assertThat(copy.bucket.firstUncompactedTombstone(0)).isEqualTo(TRIMS);
            }
        }

        private void restartWithoutCheckpoint() throws IOException {
            Machine restored = leader();
            CompactionCheckpoint.delete(restored.device(), 0);
            try (TombstoneFixture node = restored.start(AMPLE_BYTES)) {
                assertThat(node.bucket.firstUncompactedTombstone(0)).isEqualTo(TRIMS - 1);
            }
        }
    }
}
