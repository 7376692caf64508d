package io.sierra.backup.restore;

import static io.sierra.backup.restore.RestoreFixture.COLD;
import static io.sierra.backup.restore.RestoreFixture.linkedFiles;
import static io.sierra.backup.restore.StandbyFixture.secretOf;
import static io.sierra.storage.testing.DeletionFixture.TRIMMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@SystemTest
final class StandbyDataDirectoryTest {
    private static final int PEOPLE = 12;
    private static final Optional<Instant> NEWEST = Optional.empty();
    private static final RestoreSettings COMPRESSED =
            new RestoreSettings(SegmentCodec.ZSTD, null, ArchiveGracePeriod.DEFAULT, false);

    private StandbyFixture standby;

    /** The numbers of the segments that were read from the target. */
    private final Set<Integer> downloaded = new ConcurrentSkipListSet<>();

    @BeforeEach
    void backUp(@TempDir Path staging) throws IOException {
        standby = new StandbyFixture(staging);
        for (int i = 0; i < PEOPLE; i++) {
            standby.appendPerson("person-" + i);
        }
        standby.backUp();
        assertThat(openSegment()).isGreaterThanOrEqualTo(7);
    }

    @AfterEach
    void close() throws IOException {
        standby.close();
    }

    private int openSegment() {
        return segmentOf(standby.bucket.keys("segments/00000").getLast());
    }

    private static int segmentOf(String key) {
        return Integer.parseInt(key.replaceAll(".*/(\\d+)-.*", "$1"));
    }

    /** Counts a file as downloaded if more than its head is read. */
    private void watchTarget() {
        downloaded.clear();
        Set<String> seen = new ConcurrentSkipListSet<>();
        standby.bucket.interceptor =
                request -> {
                    if (request.startsWith("read segments/00000/") && !seen.add(request)) {
                        downloaded.add(segmentOf(request));
                    }
                };
    }

    /** Records the segments whose data is verified, which precedes any read beyond the start. */
    private Device watchVerification(Set<Integer> verified) {
        return new PathRemappingDevice(standby.disk, path -> path) {
            @Override
            public DeviceFile openUncachedForReading(String path) throws IOException {
                verified.add(SegmentId.findSegmentNumberIn(path));
                return super.openUncachedForReading(path);
            }
        };
    }

    @ParameterizedTest
    @EnumSource
    void runWithoutNews_needsNoSealedSegmentOfTheTarget(SegmentCodec codec) throws IOException {
        standby.store.trim(TRIMMED, standby.store.head(TRIMMED)); // packs the first segment
        standby.fold();
        standby.useColdStorage(codec);
        assertThat(standby.prepare().downloadedSegments()).isEqualTo(openSegment() + 1);
        List<String> links = linkedFiles(standby.disk);
        standby.appendPerson("in a delta");
        standby.backUp();
        List<String> requests = new ArrayList<>();
        standby.bucket.interceptor = requests::add;

        assertThat(standby.prepare().downloadedSegments()).isZero();

        assertThat(requests)
                .filteredOn(request -> request.contains("segments/00000/"))
                .allMatch(request -> segmentOf(request) == openSegment());
        assertThat(linkedFiles(standby.disk)).isNotEmpty().containsAll(links);
        assertThat(standby.promote(NEWEST)).isEqualTo(standby.store.state());
    }

    @Test
    void promotion_readsOnlyTheSegmentsThatItsTombstonesConcern() throws IOException {
        standby.append("person-0", "another event"); // the stream now spans all segments
        standby.fold();
        standby.prepare();
        standby.erase("person-0");
        standby.backUp();
        Set<Integer> verified = new ConcurrentSkipListSet<>();
        watchTarget();

        assertThat(
                        standby.restore(watchVerification(verified), standby.settings, NEWEST)
                                .isPromotion())
                .isTrue();

        assertThat(verified)
                .as("the erased event's segment and its successor")
                .containsExactly(0, 1);
        assertThat(downloaded).isEmpty();
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
        assertThat(standby.requirePromoted(NEWEST)).isEqualTo(standby.store.state());
    }

    @Test
    void promotionToAnEarlierTime_readsOnlyTheSegmentsOfLaterErasures() throws IOException {
        Instant time = standby.now;
        standby.prepare();
        standby.erase("person-0");
        standby.backUp();
        Set<Integer> verified = new ConcurrentSkipListSet<>();

        standby.restore(watchVerification(verified), standby.settings, Optional.of(time));

        assertThat(verified).containsExactly(0, 1);
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
        standby.requirePromoted(Optional.of(time));
    }

    @ParameterizedTest
    @EnumSource
    void erasedContent_leavesAtTheFirstRunAfterTheFold(SegmentCodec codec) throws IOException {
        standby.useColdStorage(codec);
        standby.prepare();
        standby.erase("person-0");
        standby.backUp();
        standby.prepare();
        assertThat(standby.holds(secretOf("person-0"))).isTrue();

        standby.fold();

        assertThat(standby.prepare().downloadedSegments()).isEqualTo(2);
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
        assertThat(standby.holds(secretOf("person-1"))).isTrue();
    }

    @Test
    void packedAndCompressedSegment_survivesAChangeOfItsSuccessor() throws IOException {
        standby.settings = COMPRESSED;
        standby.store.trim(TRIMMED, standby.store.head(TRIMMED));
        standby.fold();
        List<SegmentCopy> before = standby.prepare().base().segments();
        standby.erase("person-2");
        standby.fold();

        StandbyDataDirectory.Status status = standby.prepare();

        assertThat(status.base().segments())
                .contains(before.get(0))
                .doesNotContain(before.get(1))
                .filteredOn(copy -> !before.contains(copy))
                .hasSize(status.downloadedSegments());
        standby.promote(NEWEST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"data.evts", "index.eidx", "partition.pidx", "stream.sidx"})
    void corruptFile_isReplacedWithinAMonthOfDailyRuns(String name) throws IOException {
        standby.prepare();
        String path = new SegmentId(0, 3, 0).directory() + "/" + name;
        standby.disk.flipBits(path, 100, 1);
        int downloads = 0;

        for (int day = 0; day < 28; day++) {
            standby.now = standby.now.plus(Duration.ofDays(1));
            downloads += standby.prepare().downloadedSegments();
        }

        assertThat(downloads).isEqualTo(1);
        assertThat(standby.warnings).singleElement().asString().contains(path + " is corrupt");
        standby.promote(NEWEST);
    }

    @Test
    void scrub_isSpreadOverTheMonth() throws IOException {
        standby.prepare();
        List<Integer> all = new ArrayList<>();
        int busiestDay = 0;

        for (int day = 0; day < 28; day++) {
            standby.now = standby.now.plus(Duration.ofDays(1));
            Set<Integer> verified = new ConcurrentSkipListSet<>();
            standby.prepare(watchVerification(verified));
            verified.remove(-1); // the index files
            all.addAll(verified);
            busiestDay = Math.max(busiestDay, verified.size());
        }

        assertThat(all).doesNotHaveDuplicates().hasSize(openSegment());
        assertThat(busiestDay).isLessThan(openSegment());
    }

    /** The offsets are in the header, the checkpoint and the events. */
    @ParameterizedTest
    @ValueSource(ints = {20, 80, 400, 50_000})
    void promotion_replacesACorruptSegmentBeforeAnErasure(int offset) throws IOException {
        standby.prepare();
        standby.disk.flipBits(TestStore.dataFile(0), offset, 1);
        standby.disk.flipBits(TestStore.dataFile(1), offset, 1);
        standby.erase("person-0");
        standby.backUp();

        standby.promote(NEWEST);

        assertThat(standby.warnings).hasSize(2);
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 50_000})
    void promotion_movesNoCorruptSegmentToColdStorage(int offset) throws IOException {
        standby.prepare();
        standby.disk.flipBits(TestStore.dataFile(0), offset, 1);
        standby.erase("person-0");
        standby.backUp();
        standby.useColdStorage(SegmentCodec.NONE);

        assertThatThrownBy(() -> standby.restore(standby.disk, standby.settings, NEWEST))
                .hasMessageContaining("run the restore again");

        standby.promote(NEWEST);
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
    }

    @Test
    void corruptionThatAFailedRunHasFound_doesNotReachThePromotedStore() throws IOException {
        standby.prepare();
        standby.disk.flipBits(TestStore.dataFile(3), 5_000, 1);
        standby.now = standby.now.plus(Duration.ofDays(28));
        standby.bucket.interceptor =
                request -> {
                    if (request.contains("segments/00000/")) {
                        throw new IOException("injected");
                    }
                };
        assertThatThrownBy(standby::prepare).hasMessageContaining("injected");
        standby.bucket.interceptor = _ -> {};

        standby.promote(NEWEST);
    }

    @Test
    void corruptHeader_isNoLossOfTheSegmentBeforeIt() throws IOException {
        standby.prepare();
        standby.disk.flipBits(TestStore.dataFile(1), 20, 1);
        standby.erase("person-0");
        standby.fold();

        standby.prepare();

        standby.promote(NEWEST);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "segments/0000000003/data.evts",
                "segments/0000000003/stream.sidx",
                "prepared/0000000003.json"
            })
    void lostOrTruncatedFile_isNoticedByThePromotion(String name) throws IOException {
        standby.prepare();
        String path = "buckets/00000/" + name;
        MemoryDevice truncated = standby.disk.copy();
        try (DeviceFile file = truncated.open(path)) {
            file.setSize(file.size() / 2);
        }
        standby.disk.delete(path);

        standby.promote(NEWEST);
        standby.useDisk(truncated);
        standby.promote(NEWEST);
    }

    @Test
    void lostColdFile_isNoticedByTheNextRun() throws IOException {
        standby.useColdStorage(SegmentCodec.NONE);
        String directory =
                Path.of(standby.prepare().coldDirectory().orElseThrow()).getFileName().toString();
        standby.cold.delete(directory + "/" + linkedFiles(standby.disk).getFirst());

        watchTarget();

        standby.prepare();

        assertThat(downloaded).contains(0);
        standby.promote(NEWEST);
    }

    @Test
    void unmountedColdStorage_failsTheRun_andLosesNoSegment() throws IOException {
        standby.useColdStorage(SegmentCodec.NONE);
        standby.prepare();
        standby.disk.mount(COLD, new MemoryDevice());

        assertThatThrownBy(standby::prepare).hasMessageContaining("mount the cold storage");

        standby.disk.mount(COLD, standby.cold);
        assertThat(standby.prepare().downloadedSegments()).isZero();
    }

    @Test
    void copyOfAStandby_cannotDeleteTheColdFiles() throws IOException {
        standby.useColdStorage(SegmentCodec.NONE);
        standby.prepare();
        MemoryDevice copy = standby.disk.copyOfFiles();
        copy.mount(COLD, standby.cold);

        assertThatThrownBy(() -> standby.restore(copy, standby.settings, NEWEST))
                .hasMessageContaining("belong to another data directory");
        standby.promote(NEWEST);
    }

    @Test
    void promotionWithoutTheCodec_keepsTheCompressedSegments() throws IOException {
        standby.prepare();
        standby.settings = COMPRESSED;
        assertThat(standby.prepare().downloadedSegments()).isZero();
        standby.settings = RestoreSettings.DEFAULT;
        watchTarget();

        standby.restore(standby.disk, standby.settings, NEWEST);

        assertThat(downloaded).isEmpty();
        try (DeviceFile first = standby.disk.openForReading(TestStore.dataFile(0))) {
            assertThat(first.compressedSegment()).isNotNull();
        }
        standby.requirePromoted(NEWEST);
    }

    @Test
    void tooSmallDisk_isRejectedBeforeAnyDownload() {
        standby.disk.setUsableBytes(300_000);
        watchTarget();

        assertThatThrownBy(standby::prepare).hasMessageContaining("not enough disk space");
        assertThat(downloaded).isEmpty();
    }

    @Test
    void nearlyFullDisk_causesNoDownloadWithoutNews() throws IOException {
        standby.settings = COMPRESSED;
        standby.prepare();
        standby.disk.setUsableBytes(1 << 20);

        assertFailsForSpaceWithoutDownloads();
    }

    @Test
    void diskThatIsTooFullToCompress_causesNoDownloadWithoutNews() throws IOException {
        standby.settings = COMPRESSED;
        standby.disk.setUsableBytes(3 << 20);
        assertThatThrownBy(standby::prepare).hasMessageContaining("the promotion needs");

        assertFailsForSpaceWithoutDownloads();
    }

    private void assertFailsForSpaceWithoutDownloads() {
        watchTarget();
        assertThatThrownBy(standby::prepare).hasMessageContaining("the promotion needs");
        assertThat(downloaded).isEmpty();
    }

    @Test
    void corruptNewestManifest_failsTheRun_andLosesNoSegment() throws IOException {
        standby.prepare();
        standby.appendPerson("late");
        standby.fold();
        String manifest = standby.bucket.keys("manifests").getLast();
        standby.bucket.contents.put(manifest, new byte[] {'{'});

        assertThatThrownBy(standby::prepare).hasMessageContaining("is corrupt");

        watchTarget();
        standby.restore(standby.disk, standby.settings, NEWEST);
        assertThat(downloaded).isEmpty();
        assertThat(standby.requirePromoted(NEWEST)).isEqualTo(standby.store.state());
    }

    @Test
    void failedPromotion_keepsThePreparedSegments() throws IOException {
        standby.prepare();
        standby.appendPerson("late");
        standby.backUp();
        standby.bucket.interceptor =
                request -> {
                    if (request.startsWith("read log/")
                            && standby.disk.exists("unfinished-meta.json")) {
                        throw new IOException("injected");
                    }
                };
        assertThatThrownBy(() -> standby.restore(standby.disk, standby.settings, NEWEST))
                .hasMessageContaining("injected");
        assertThatThrownBy(standby::restoreThroughPublicApi).hasMessageContaining("injected");
        standby.bucket.interceptor = _ -> {};

        assertThat(standby.disk.list("buckets/00000/prepared")).hasSize(openSegment());
        standby.promote(NEWEST);
    }

    @Test
    void noStoreOpensAStandby_andNoRunChangesAStore() throws IOException {
        standby.prepare();
        assertThatThrownBy(() -> new DeletionFixture(standby.disk))
                .hasMessageContaining("holds a standby");

        standby.promote(NEWEST);
        FaultyDevice watched = new FaultyDevice(standby.disk);

        assertThatThrownBy(() -> standby.prepare(watched))
                .hasMessageContaining("already holds a store");
        assertThat(List.of(Operation.CREATE, Operation.WRITE, Operation.RENAME, Operation.DELETE))
                .allMatch(change -> watched.faults().count(change) == 0);
    }

    @Test
    void powerLossAtAnyOperationOfAnUpdate() throws IOException {
        standby.useColdStorage(SegmentCodec.ZSTD);
        standby.prepare();
        standby.erase("person-2");
        standby.fold();
        MemoryDevice disk = standby.disk;
        MemoryDevice cold = standby.cold;
        FaultyDevice counted = useCopyOf(disk, cold);
        standby.prepare(counted);

        for (int point : TestScale.sample(counted.faults().crashPoints(), 13)) {
            FaultyDevice faulty = useCopyOf(disk, cold);
            faulty.faults().crashAfter(point);
            try {
                standby.prepare(faulty);
            } catch (IOException _) {
                // The promotion must cope with whatever is left.
            }
            standby.useDisk(standby.disk.crash(new SplittableRandom(point)));
            standby.promote(NEWEST);
            assertThat(standby.holds(secretOf("person-2"))).isFalse();
        }
    }

    private FaultyDevice useCopyOf(MemoryDevice disk, MemoryDevice cold) {
        standby.cold = cold.copy();
        standby.useDisk(disk.copy());
        return new FaultyDevice(standby.disk);
    }
}
