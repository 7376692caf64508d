package io.sierra.backup.restore;

import static io.sierra.backup.ExpiryBackupRestoreTest.stateOf;
import static io.sierra.backup.restore.RestoreFixture.COLD;
import static io.sierra.backup.restore.RestoreFixture.SHORT_BYTES;
import static io.sierra.backup.restore.RestoreFixture.coldFiles;
import static io.sierra.backup.restore.RestoreFixture.linkedFiles;
import static io.sierra.backup.restore.RestoreFixture.withColdStorage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.restore.RestoreFixture.Layout;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After any failure, a directory is either complete, or a rerun of the restore completes it. */
@SystemTest
final class RestoreInterruptionTest {
    private static final RestoreSettings SETTINGS =
            withColdStorage(SegmentCodec.ZSTD, /* isDrill= */ false);
    private static final int STRIDE = TestScale.sampled(41, 1);

    private static RestoreFixture backup;
    private MemoryDevice disk;
    private MemoryDevice cold;

    @BeforeAll
    static void backUp(@TempDir Path staging) throws IOException {
        backup = new RestoreFixture(Layout.BASE, 2, staging);
    }

    @BeforeEach
    void replaceDisks() throws IOException {
        backup.bucket.interceptor = _ -> {};
        cold = RestoreFixture.coldStorage();
        disk = new MemoryDevice();
        mount();
    }

    private void mount() {
        disk.mount(COLD, cold);
        disk.setUsableBytes(SHORT_BYTES);
    }

    private boolean tryToRestore(Device device) {
        try {
            backup.restore(device, SETTINGS);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private void assertComplete(String failure) throws IOException {
        List<String> expected =
                new ArrayList<>(
                        List.of(
                                "buckets",
                                "buckets-created",
                                "history-id",
                                StoreLineageFile.PATH,
                                StoreMetadata.PATH,
                                RestoreStateFile.PATH));
        if (!linkedFiles(disk).isEmpty()) {
            expected.add("first-start");
        }
        // The checksums are recorded only if a segment is unchanged.
        assertThat(disk.list(""))
                .as(failure)
                .filteredOn(name -> !name.equals(RestoredSegmentChecksums.PATH))
                .containsExactlyInAnyOrderElementsOf(expected);
        assertThat(coldFiles(cold)).as(failure).isEqualTo(linkedFiles(disk));
        assertThat(stateOf(disk)).as(failure).isEqualTo(backup.expected);
    }

    @Test
    void powerLossAtAnyFileOperation() throws IOException {
        FaultyDevice counted = new FaultyDevice(disk);
        backup.restore(counted, SETTINGS);
        assertThat(linkedFiles(disk)).isNotEmpty();
        for (int point : TestScale.sample(counted.faults().crashPoints(), STRIDE)) {
            replaceDisks();
            FaultyDevice faulty = new FaultyDevice(disk);
            faulty.faults().crashAfter(point);
            boolean hasSucceeded = tryToRestore(faulty);
            disk = disk.crash(new SplittableRandom(point));
            mount();
            if (!hasSucceeded && !disk.exists(StoreMetadata.PATH)) {
                rerun();
            }
            assertComplete("power loss after operation " + point);
        }
    }

    @ParameterizedTest
    @EnumSource
    void errorOfAnyFileOperation(Operation operation) throws IOException {
        FaultyDevice counted = new FaultyDevice(disk);
        backup.restore(counted, SETTINGS);
        for (long nth = counted.faults().count(operation); nth > 0; nth -= STRIDE) {
            replaceDisks();
            FaultyDevice faulty = new FaultyDevice(disk);
            faulty.faults().failOnce(operation, nth);
            if (!tryToRestore(faulty)) {
                rerun();
            }
            assertComplete(operation + " " + nth);
        }
    }

    private void rerun() throws IOException {
        if (!disk.list("").isEmpty()) {
            assertThatThrownBy(() -> new DeletionFixture(disk))
                    .hasMessageContaining("run the restore again");
        }
        backup.restore(disk, SETTINGS);
    }

    @Test
    void outageOfTheTargetFromAnyRequestOn() throws IOException {
        AtomicInteger left = new AtomicInteger(-1);
        for (int request = 0; left.get() < 0; request += TestScale.sampled(5, 1)) {
            replaceDisks();
            left.set(request);
            backup.bucket.interceptor =
                    _ -> {
                        if (left.decrementAndGet() < 0) {
                            throw new IOException("injected");
                        }
                    };
            if (!tryToRestore(disk)) {
                backup.bucket.interceptor = _ -> {};
                rerun();
            }
            assertComplete("outage from request " + request);
        }
    }

    @Test
    void publicApi_writesMetaJsonLast() throws IOException {
        FaultyDevice watched = new FaultyDevice(disk);
        backup.bucket.interceptor = _ -> assertThat(disk.exists(StoreMetadata.PATH)).isFalse();
        for (Operation operation : List.of(Operation.CREATE, Operation.RENAME, Operation.DELETE)) {
            watched.faults()
                    .runBefore(
                            operation,
                            10_000,
                            () -> assertThat(disk.exists(StoreMetadata.PATH)).isFalse());
        }

        backup.restoreThroughPublicApi(watched);

        assertComplete("no failure");
    }
}
