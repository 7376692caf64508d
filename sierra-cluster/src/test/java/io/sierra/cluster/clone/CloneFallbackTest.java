package io.sierra.cluster.clone;

import static io.sierra.cluster.clone.CloneCluster.segmentPath;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.backup.BackupListener;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.GapMarkerFile;
import io.sierra.storage.resources.BulkWritePolicy;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

final class CloneFallbackTest {
    private final CloneCluster cluster = new CloneCluster();
    private final CloneNode donor;
    private final CloneNode receiver;

    CloneFallbackTest() throws IOException {
        donor = cluster.addDonor(/* sealedSegments= */ 4);
        receiver = cluster.addReceiver();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void moreNodesThanReplicas() throws IOException {
        receiver.share = CloneClusterView.Share.SOME;

        assertFallsBack("more nodes than replicas");
    }

    @Test
    void donorWithoutASealedSegment_endsTheSearchImmediately() throws IOException {
        donor.isReachable = false;
        cluster.addDonor(/* sealedSegments= */ 0);

        assertFallsBack("no sealed segment");
        assertThat(cluster.nowMillis()).isLessThan(100);
    }

    @Test
    void donorThatIsNotAVoter() throws IOException {
        donor.standing = CloneClusterView.Standing.INCOMPLETE;

        assertFallsBack("not a voter of every partition");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tooLittleDiskSpace(boolean hasBegun) throws IOException {
        if (hasBegun) {
            cluster.runUntilRequested(receiver, 2);
        }
        receiver.disk.setUsableBytes(BulkWritePolicy.RESERVED_BYTES);

        assertFallsBack("do not fit");
    }

    @Test
    void forbiddenBucketCount() throws IOException {
        receiver.options = new CloneOptions(true, count -> "bucket count " + count);
        receiver.restart();

        assertFallsBack("node 0: bucket count 1");
    }

    @Test
    void donorWithAnAcceptedLoss() throws IOException {
        MemoryDevice disk = donor.disk.copy();
        disk.flipBits(segmentPath(1), CloneCluster.PAYLOAD_BYTES, 1);
        Instant now = Instant.parse("2027-01-01T00:00:00Z");
        try (StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.empty(), Optional.of(now), _ -> {});
            var _ =
                    RepairExecutor.execute(
                            files, plan, now, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        donor.restartOn(disk);

        assertFallsBack("accepted loss");
    }

    @Test
    void donorWithAReplicatedLoss_whoseTimeACloneWouldLack() throws IOException {
        MemoryDevice disk = donor.disk.copy();
        GapMarkerFile.write(disk, 0, /* nowMillis= */ 1);
        donor.restartOn(disk);

        assertFallsBack("accepted loss");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 650_000})
    void silentDonor_timesOutOnlyWithALeader(long leaderlessMillis) throws IOException {
        cluster.hasLeader = false;
        cluster.runUntilRequested(receiver, 2);
        donor.isReachable = false;
        cluster.pass(leaderlessMillis);
        cluster.hasLeader = true;

        assertFallsBack("node 0: no reply");
        assertThat(cluster.nowMillis() - leaderlessMillis).isBetween(30_000L, 31_000L);
    }

    @Test
    void restartWithCloningDisabled_deletesTheReceivedFiles() throws IOException {
        cluster.runUntilRequested(receiver, 2);

        receiver.options = CloneOptions.OFF;
        receiver.restart();

        assertFallsBack("cluster.clone is false");
    }

    /** Requires the reason in the log, and that the decision survives a power loss. */
    private void assertFallsBack(String reason) throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger(CloneReceiver.class);
        Level level = logger.getLevel();
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
        try {
            cluster.runUntil(receiver::hasEnded);
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(level);
        }
        assertThat(lines.list)
                .anySatisfy(line ->
                        assertThat(line.getFormattedMessage())
                                .contains("instead of cloning", reason));
        receiver.assertHasFallenBack();
        receiver.restartOn(receiver.disk.crashLosingAllUnsynced());
        receiver.assertHasFallenBack();
    }
}
