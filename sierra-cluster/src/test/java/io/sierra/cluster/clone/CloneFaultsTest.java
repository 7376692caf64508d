package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fails each file operation of a download and of an installation in turn. */
@IntegrationTest
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class CloneFaultsTest {
    private enum Result {
        WHOLE,
        RESUMED,
        FELL_BACK
    }

    private final CloneCluster cluster = new CloneCluster();
    private final Set<Result> results = EnumSet.noneOf(Result.class);

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"1, 1, false", "2, 1, true", "1, 2, true"})
    @SystemTest
    void failedInstallation_leavesABlankOrAWholeStore(
            int donorBuckets, int ownBuckets, boolean donorHasClock) throws IOException {
        CloneNode donor = cluster.addDonor(1, donorBuckets);
        CloneNode receiver = cluster.add(new MemoryDevice(), ownBuckets);
        writeClock(receiver);
        if (donorHasClock) {
            writeClock(donor);
        }
        MemoryDevice blank = receiver.disk.copy();
        receiver.restartOn(blank.copy());
        cluster.download(receiver);

        for (FileFault fault : FileFault.allOf(receiver.device.faults(), receiver::install)) {
            receiver.restartOn(blank.copy());
            cluster.download(receiver);
            fault.arm().accept(receiver.device.faults());
            boolean hasSucceeded = tryToInstall(receiver);

            Result result = recover(fault, receiver, donor);
            if (hasSucceeded) {
                assertThat(result).as(fault.name()).isEqualTo(Result.WHOLE);
            }
            results.add(result);
        }
        assertThat(results).containsExactly(Result.values());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void failedDownload_neverKeepsAWrongFile(boolean hasOutdatedFiles) throws IOException {
        CloneNode donor = cluster.addDonor(1);
        CloneNode receiver = cluster.addReceiver();
        if (hasOutdatedFiles) {
            cluster.download(receiver);
        }
        donor.data.eraseSecret();
        donor.data.maintain();
        cluster.shareFeatures(receiver);
        MemoryDevice start = receiver.disk.copy();
        receiver.restartOn(start.copy());

        for (FileFault fault :
                FileFault.allOf(
                        receiver.device.faults(), () -> cluster.runUntil(receiver::isComplete))) {
            receiver.restartOn(start.copy());
            fault.arm().accept(receiver.device.faults());
            cluster.runUntil(receiver::hasEnded);
            boolean hasCrashed = !receiver.device.faults().isRunning();

            Result result = recover(fault, receiver, donor);
            if (hasCrashed) {
                assertThat(result).as(fault.name()).isEqualTo(Result.RESUMED);
            }
            assertThat(DiskContentSearcher.in(receiver.disk, CloneFixture.SECRET))
                    .as(fault.name())
                    .isEmpty();
            results.add(result);
        }
        assertThat(results).containsExactly(Result.RESUMED, Result.FELL_BACK);
    }

    @Test
    void storeWithOnlyAPromise_isNotReplaced() throws IOException {
        cluster.addDonor(1);
        CloneNode receiver = cluster.addReceiver();
        cluster.download(receiver);
        BucketStore bucket = receiver.data.store().engine().bucket(0);
        assertThat(bucket.replicatedLogs().promiseTerm(0, /* term= */ 7)).isTrue();
        bucket.write();
        bucket.sync();

        assertThatIOException().isThrownBy(receiver::install).withMessageContaining("votes");

        receiver.restart();
        assertThat(receiver.data.store().engine().bucket(0).replicatedLogs().promisedTerm(0))
                .isEqualTo(7);
        assertThat(receiver.data.payloads()).isEmpty();
        assertThat(receiver.service.isPending()).isFalse();
        assertThat(receiver.disk.exists(CloneStagingDirectory.PATH)).isFalse();
    }

    private static boolean tryToInstall(CloneNode receiver) {
        try {
            receiver.install();
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private Result recover(FileFault fault, CloneNode receiver, CloneNode donor) {
        try {
            receiver.restartOn(fault.aftermath().apply(receiver.disk));
            assertThat(CloneInstaller.readClockState(receiver.disk)).isIn("", clockOf(receiver));
            return continueAfterRestart(receiver, donor);
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError(fault.name(), e);
        }
    }

    private Result continueAfterRestart(CloneNode receiver, CloneNode donor) throws IOException {
        if (receiver.service.isPending()) {
            cluster.finish(receiver);
            receiver.assertIsCloneOf(donor);
            return Result.RESUMED;
        }
        // The node now answers leaders, so a power loss must not reverse the outcome.
        boolean isBlank = receiver.data.store().engine().hasNoEntriesOrVotes();
        if (isBlank) {
            receiver.assertHasFallenBack();
            receiver.data.fill(/* segments= */ 0, /* payloadBytes= */ 0);
        }
        List<String> payloads = receiver.data.payloads();
        receiver.restartOn(receiver.disk.crashLosingAllUnsynced());
        assertThat(receiver.data.payloads()).isEqualTo(payloads);
        if (isBlank) {
            return Result.FELL_BACK;
        }
        receiver.assertIsCloneOf(donor);
        return Result.WHOLE;
    }

    private static void writeClock(CloneNode node) throws IOException {
        AtomicFile.write(node.disk, "clock.txt", TestEventFactory.utf8(clockOf(node)));
    }

    /** Returns a clock state that is valid only for the node's bucket count. */
    private static String clockOf(CloneNode node) {
        return "look 1 1 "
                + String.join(
                        ",", Collections.nCopies(node.data.store().engine().buckets().size(), "0"))
                + "\n";
    }
}
