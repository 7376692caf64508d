package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a store with an archived segment whose cold storage directory is not mounted. */
final class UnmountedArchiveTest {
    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(0);
    private static final int EVENTS = 100;

    @TempDir private Path home;
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);

    private EventStore open() throws IOException {
        return open(home.resolve("store"));
    }

    private EventStore open(Path directory) throws IOException {
        background = new ManuallySteppedExecutors(2);
        return TestStores.open(
                FileDevice.open(directory),
                OPTIONS,
                SegmentSizeThresholds.DEFAULT,
                background,
                InstantSource.system(),
                /* seed= */ 1);
    }

    private Path segment() {
        return home.resolve("store").resolve(TestStore.dataFile(0));
    }

    @BeforeEach
    void linkTheFirstSegment() throws IOException {
        try (EventStore store = open()) {
            for (int i = 0; i < EVENTS; i++) {
                store.append(TestEventFactory.event("größe", "x".repeat(2_000)));
                background.settle(100);
            }
        }
        Files.move(segment(), Files.createDirectory(home.resolve("away")).resolve("0.evts"));
        Files.createSymbolicLink(segment(), home.resolve("mount/0.evts"));
    }

    private void mount() throws IOException {
        Files.move(home.resolve("away"), home.resolve("mount"));
    }

    @Test
    void localSegmentsAreServedAtOnce_archivedSegmentsAfterRemount() throws IOException {
        try (EventStore store = open()) {
            assertThat(store.engine().recoveryFindings(0)).isEmpty();
            assertThat(store.append(TestEventFactory.event("größe", "more")))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThatThrownBy(() -> TestStore.payloads(store, 0))
                    .isInstanceOf(StorageUnavailableException.class)
                    .hasMessageContaining("is it mounted?");

            mount();

            assertThat(TestStore.payloads(store, 0)).hasSize(EVENTS + 1);
        }
    }

    @Test
    void startup_thatMustIndexAnArchivedSegment_waitsForTheMount() throws IOException {
        try (Stream<Path> files = Files.list(segment().getParent())) {
            for (Path index : files.filter(file -> !file.equals(segment())).toList()) {
                Files.delete(index);
            }
        }
        try (EventStore store = open()) {
            assertThat(String.valueOf(store.engine().failureOf(0))).contains("is it mounted?");

            mount();
            background.settle(100);

            assertThat(TestStore.payloads(store, 0)).hasSize(EVENTS);
        }
    }

    @Test
    void erasure_inACopyOfTheStore_leavesTheArchivedFilesOfTheOriginal() throws IOException {
        mount();
        Files.createFile(home.resolve("mount").resolve(ColdStorageRoot.MARKER));
        Path original = home.resolve("store");
        try (EventStore store = open()) {
            while (store.engine().bucket(0).status().segments() < 4) {
                store.append(TestEventFactory.event("客户", "y".repeat(2_000)));
            }
            background.settle(100);
            ArchiveOptions options =
                    new ArchiveOptions(home.resolve("mount").toString(), Duration.ZERO);
            new Archiver(
                            store.engine(),
                            FileDevice.open(original),
                            options,
                            InstantSource.system(),
                            new ArchiveGracePeriod(Duration.ZERO, System::nanoTime))
                    .archiveDueSegments();
            assertThat(store.engine().bucket(0).archiver().archivedSegmentCount()).isEqualTo(3);
        }
        Path copy = home.resolve("copy");
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.toList()) {
                Files.copy(
                        file, copy.resolve(original.relativize(file)), LinkOption.NOFOLLOW_LINKS);
            }
        }

        try (EventStore store = open(copy)) {
            store.erase(StreamId.of("客户"), 0, Long.MAX_VALUE);
            while (store.eraseStatus(null).problem() == null) {
                assertThat(store.eraseStatus(null).waiting()).as("it is not erased").isOne();
                store.engine().bucket(0).runMaintenance();
                background.settle(100);
            }
            assertThat(store.eraseStatus(null).problem()).contains("another data directory");
        }

        try (EventStore store = open()) {
            assertThat(TestStore.payloads(store, 0)).hasSizeGreaterThan(EVENTS).doesNotContain("");
        }
    }

    @Test
    void verify_failsWithoutReportingCorruption() throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        try (StoreFiles files = StoreFiles.open(home.resolve("store"))) {
            assertThatThrownBy(() -> new StoreCheck(files, recorder).verify(1))
                    .isInstanceOf(StorageUnavailableException.class);
        }
        assertThat(recorder.findings).isEmpty();
    }
}
