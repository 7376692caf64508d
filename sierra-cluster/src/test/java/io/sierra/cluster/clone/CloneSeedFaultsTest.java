package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.clone.SeedFixture.Storage;
import io.sierra.storage.clone.Seed;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fails each file operation on a seed in turn. The seed's segments are in cold storage. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@SystemTest
final class CloneSeedFaultsTest {
    private final CloneCluster cluster = new CloneCluster();

    private SeedFixture backups;
    private CloneNode donor;
    private CloneNode receiver;

    @BeforeEach
    void restore() throws IOException {
        backups = new SeedFixture(/* bucketCount= */ 1, /* seed= */ 1);
        donor = cluster.add(backups.restore(backups.growAndBackUp(3), Storage.PLAIN), 1);
        donor.data.maintain();
        receiver = cluster.addReceiver();
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
        backups.close();
    }

    @Test
    void failedAdoption_isCompletedByTheNextStart() throws IOException {
        MemoryDevice standby = backups.standby(Storage.COLD);
        FaultyDevice trial = new FaultyDevice(SeedFixture.copyOf(standby));

        for (FileFault fault :
                FileFault.allOf(trial.faults(), new Seed(trial)::createFromStandby)) {
            MemoryDevice disk = SeedFixture.copyOf(standby);
            FaultyDevice faulty = new FaultyDevice(disk);
            fault.arm().accept(faulty.faults());
            attempt(new Seed(faulty)::createFromStandby);
            disk.close();
            MemoryDevice next = fault.aftermath().apply(disk).withMountsOf(disk);
            new Seed(next).createFromStandby();
            next.close();
            receiver.restartOn(next);

            assertThat(receiver.service.isPending()).as(fault.name()).isTrue();
            requireOutcome(fault);
        }
    }

    @Test
    void failedDownload_keepsTheSeed_orDeletesAllOfIt() throws IOException {
        MemoryDevice seed = backups.seed(Storage.COLD);
        start(seed);

        for (FileFault fault : faultsOf(() -> cluster.runUntil(receiver::isComplete))) {
            start(seed);
            fault.arm().accept(receiver.device.faults());
            cluster.runUntil(receiver::hasEnded);

            restartAfter(fault);
            requireOutcome(fault);
        }
    }

    @Test
    void failedInstallation_leavesASeed_aBlankStore_orAWholeStore() throws IOException {
        MemoryDevice seed = backups.seed(Storage.COLD);
        start(seed);
        cluster.download(receiver);

        for (FileFault fault : faultsOf(receiver::install)) {
            start(seed);
            cluster.download(receiver);
            fault.arm().accept(receiver.device.faults());
            attempt(receiver::install);

            restartAfter(fault);
            requireOutcome(fault);
        }
    }

    /** The next start has a suitable donor, and must not use a half-deleted segment. */
    @Test
    void failedFallback_leavesNoColdFileBehind() throws IOException {
        MemoryDevice seed = backups.seed(Storage.COLD);
        start(seed);

        for (FileFault fault : faultsOf(this::fallBack)) {
            start(seed);
            fault.arm().accept(receiver.device.faults());
            fallBack();

            restartAfter(fault);
            if (receiver.service.isPending()) {
                cluster.finish(receiver);
            }
            requireOutcome(fault);
        }
    }

    private void fallBack() {
        receiver.share = CloneClusterView.Share.SOME;
        cluster.runUntil(receiver::hasEnded);
        receiver.share = CloneClusterView.Share.ALL;
    }

    private void start(MemoryDevice seed) throws IOException {
        receiver.restartOn(SeedFixture.copyOf(seed));
        cluster.shareFeatures(receiver);
    }

    private List<FileFault> faultsOf(DiskFaultInjector.Action work) throws IOException {
        return FileFault.allOf(receiver.device.faults(), work);
    }

    private static void attempt(DiskFaultInjector.Action work) {
        try {
            work.run();
        } catch (IOException _) {
            // The next start must cope with whatever is left.
        }
    }

    private void restartAfter(FileFault fault) throws IOException {
        receiver.restartOn(fault.aftermath().apply(receiver.disk).withMountsOf(receiver.disk));
    }

    private void requireOutcome(FileFault fault) {
        try {
            if (receiver.service.isPending()) {
                receiver.fetched.clear();
                cluster.finish(receiver);
                if (!fault.name().startsWith("error")) {
                    assertThat(receiver.fetched).doesNotContain(CloneCluster.segmentName(0));
                }
            }
            if (receiver.data.store().engine().hasNoEntriesOrVotes()) {
                receiver.assertHasFallenBack();
            } else {
                receiver.assertIsCloneOf(donor);
            }
            assertThat(SeedFixture.coldFilesOf(receiver.disk))
                    .containsExactlyInAnyOrderElementsOf(SeedFixture.linkedFilesOf(receiver.disk));
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError(fault.name(), e);
        }
    }
}
