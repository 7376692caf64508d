package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a fold downloads only the segments that may hold deleted events. */
@IntegrationTest
final class BackupStreamFilterTest {
    private static final StoreMetadata STORE =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE), 1, 1, StoreOptions.MIN_SEGMENT_BYTES);
    private static final String FILTERS = "segments/filters/";
    private static final String FIRST = DeletionFixture.TRIMMED;
    private static final String SECOND = "customer-2";

    private enum Fault {
        MISSING,
        EMPTY,
        TRUNCATED,
        ZEROED,
        OF_ANOTHER_SEGMENT,
        UNREADABLE
    }

    @TempDir private Path staging;
    private Instant now = Instant.parse("2027-01-05T09:00:00Z");
    private final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);
    private BackupTargetLocation location;
    private DeletionFixture store;
    private ContinuousBackup backup;

    /** A segment between the first and last events of both streams, but without their events. */
    private SegmentCopy unaffected;

    @BeforeEach
    void backUpLongLivedStreams() throws IOException {
        store = new DeletionFixture(new MemoryDevice());
        location = BackupTargetLocation.ofBucket(bucket, staging);
        ContinuousBackupOptions options =
                new ContinuousBackupOptions(
                        Optional.empty(),
                        OptionalLong.of(1),
                        /* takesOver= */ false,
                        /* skipsChecksums= */ true);
        backup = new ContinuousBackup(location, options, () -> now, _ -> {});
        store.append(FIRST, SECOND);
        fillSegments(3);
        store.append(FIRST + "~");
        fillSegments(1);
        store.append(SECOND, FIRST);
        fold();
        unaffected = segments().get(1);
        assertThat(textOfBase()).contains("of " + FIRST, "of " + SECOND);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    @Test
    void erasure_skipsUnaffectedSegments() throws IOException {
        assertErasureSkipsUnaffectedSegment();
    }

    @Test
    void deletion_findsASegmentWithOnlySnapshots() throws IOException {
        store.trimAll(FIRST);
        fold();

        assertThat(textOfBase()).doesNotContain("of " + FIRST).contains("of " + SECOND);
        assertSkipped(unaffected);
        assertErasureSkipsUnaffectedSegment(); // uses the filters of the rewritten segments
    }

    @Test
    void expiryByPrefix_isNotHiddenByFilters() throws IOException {
        store.expire("customer-");
        fold();

        assertThat(textOfBase()).doesNotContain("of " + SECOND).contains("of " + FIRST);
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void invalidFilter_hidesNoEvent_andIsRebuilt(Fault fault) throws IOException {
        byte[] withoutTheStreams = bucket.read(filterOf(unaffected));
        for (String key : bucket.keys(FILTERS)) {
            byte[] filter = Objects.requireNonNull(bucket.contents.get(key));
            switch (fault) {
                case MISSING -> bucket.delete(key);
                case EMPTY -> bucket.contents.put(key, new byte[0]);
                case TRUNCATED -> bucket.contents.put(key, Arrays.copyOf(filter, 4));
                case ZEROED -> bucket.contents.put(key, new byte[filter.length]);
                case OF_ANOTHER_SEGMENT -> bucket.contents.put(key, withoutTheStreams);
                case UNREADABLE -> bucket.interceptor = BackupStreamFilterTest::failFilterReads;
            }
        }
        store.erase(FIRST, 0, Long.MAX_VALUE);
        store.erase(FIRST + "~", 0);
        fold();

        assertThat(textOfBase()).doesNotContain("of " + FIRST);
        bucket.interceptor = _ -> {};
        assertErasureSkipsUnaffectedSegment();
    }

    @Test
    void unwritableFilter_doesNotFailTheFold() throws IOException {
        bucket.interceptor =
                request -> {
                    if (request.startsWith("write " + FILTERS)) {
                        throw new IOException("injected");
                    }
                };
        assertErasureSkipsUnaffectedSegment();
    }

    @Test
    void trimsInSeveralFolds_keepTheLastVersions() throws IOException {
        for (int before = 1; before <= 2; before++) {
            store.trim(FIRST, before);
            fold();
        }
        MemoryDevice device = new MemoryDevice();
        try (BackupTarget target = location.open()) {
            assertThat(
                            DirectRestore.restore(
                                    target,
                                    target.newestBaseManifest(),
                                    device,
                                    BackupListener.NONE))
                    .isEmpty();
        }

        assertThat(ExpiryBackupRestoreTest.stateOf(device)).isEqualTo(store.state());
    }

    private static void failFilterReads(String request) throws IOException {
        if (request.startsWith("read " + FILTERS)) {
            throw new IOException("injected");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void filters_arePrunedWithTheirSegments(boolean isFull) throws IOException {
        store.erase(SECOND, 0, Long.MAX_VALUE);
        fold();
        try (BackupTarget target = location.open()) {
            if (isFull) {
                assertThat(
                                new BackupPruner(target)
                                        .pruneWhenDiskFull(target.storeId().orElseThrow(), 1))
                        .isNotEmpty();
            } else {
                target.lock();
                assertThat(new BackupPruner(target).prune(OptionalInt.of(1))).isNotEmpty();
            }
        }

        assertThat(bucket.keys(FILTERS))
                .containsExactlyInAnyOrderElementsOf(
                        segments().stream().map(BackupStreamFilterTest::filterOf).toList());
    }

    private void assertErasureSkipsUnaffectedSegment() throws IOException {
        store.erase(SECOND, 0, Long.MAX_VALUE);
        fold();
        assertThat(textOfBase()).doesNotContain("of " + SECOND);
        assertSkipped(unaffected);
    }

    /** The last fold may have read only the start of the segment, for its length and checkpoint. */
    private void assertSkipped(SegmentCopy copy) {
        assertThat(bucket.readEnds.getOrDefault(copy.file(), 0L))
                .isLessThan(copy.lengthBytes() / 2);
    }

    private void fillSegments(int count) throws IOException {
        String payload = "x".repeat((int) StoreOptions.MIN_SEGMENT_BYTES / 4);
        for (int i = 0; i < 3 * count; i++) {
            store.append(DeletionFixture.KEPT); // also runs the background work
            assertThat(
                            store.store.append(
                                    DeletionFixture.KEY,
                                    List.of(TestEventFactory.event(DeletionFixture.KEPT, payload))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private void fold() throws IOException {
        EventBackup.Source source =
                new ExpiryBackupRestoreTest.ServerSource(store.store) {
                    @Override
                    public EventBackup.Cut takeNewCut() {
                        return new EventBackup.Cut(
                                Set.of(),
                                List.of(BackupStreamFilterTest.this.store.end()),
                                /* isOfOneInstant= */ true);
                    }
                };
        bucket.readEnds.clear();
        for (int round = 0; round < 2; round++) { // a delta, and then a checkpoint
            now = now.plus(Duration.ofSeconds(1));
            backup.backUpNewEvents(STORE, new UUID(0, 1), source, BackupListener.NONE);
            assertThat(backup.runMaintenance(Runnable::run, BackupListener.NONE)).isTrue();
        }
    }

    private List<SegmentCopy> segments() throws IOException {
        try (BackupTarget target = location.open()) {
            return target.newestBaseManifest().segments();
        }
    }

    private String textOfBase() throws IOException {
        StringBuilder text = new StringBuilder();
        for (SegmentCopy copy : segments()) {
            text.append(
                    new String(
                            Objects.requireNonNull(bucket.contents.get(copy.file())),
                            StandardCharsets.UTF_8));
        }
        return text.toString().replaceAll("x+", "x");
    }

    private static String filterOf(SegmentCopy copy) {
        return FILTERS + copy.sha256() + ".streams";
    }
}
