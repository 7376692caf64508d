package io.sierra.backup.restore;

import static io.sierra.backup.restore.StandbyFixture.secretOf;
import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the takeover that builds on the base from which the store was restored. */
@IntegrationTest
final class ShortTakeoverTest {
    private static final int PEOPLE = 8;
    private static final Optional<Instant> NEWEST = Optional.empty();

    /** The check of a file's length reads its head, which says whether the file is packed. */
    static final long HEAD_BYTES = 16 << 10;

    private final List<String> reports = new ArrayList<>();

    private StandbyFixture standby;

    /** A recovery point in the deltas of the first base. */
    private Instant earlier;

    @BeforeEach
    void backUp(@TempDir Path staging) throws IOException {
        standby = new StandbyFixture(staging);
        standby.backupListener =
                new BackupListener() {
                    @Override
                    public void onWarning(String problem) {
                        reports.add(problem);
                    }
                };
        for (int i = 0; i < PEOPLE; i++) {
            standby.appendPerson("person-" + i);
        }
        standby.backUp();
        standby.store.append(KEPT);
        earlier = standby.backUp();
        reports.clear();
    }

    @AfterEach
    void close() throws IOException {
        standby.close();
    }

    @Test
    void takeover_readsOnlyNewEvents_andTheLastSegment() throws IOException {
        standby.prepare();
        List<String> segments = segmentKeys();
        standby.replaceStore(standby.restore(NEWEST));
        standby.store.append(KEPT);
        standby.readEvents = 0;
        standby.bucket.readEnds.clear();

        standby.takeOver();

        assertThat(standby.readEvents).isLessThan(5);
        assertThat(segments.subList(0, segments.size() - 1))
                .hasSizeGreaterThan(3)
                .allSatisfy(key ->
                        assertThat(standby.bucket.readEnds.getOrDefault(key, 0L))
                                .isLessThanOrEqualTo(HEAD_BYTES));
        assertThat(standby.prepare().downloadedSegments()).isLessThanOrEqualTo(2);
        assertThat(standby.promote(NEWEST)).isEqualTo(standby.store.state());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void erasureAfterTheRecoveryPoint_reachesTheReusedSegments(boolean isFolded)
            throws IOException {
        standby.erase("person-1");
        var _ = isFolded ? standby.fold() : standby.backUp();
        standby.replaceStore(standby.restore(Optional.of(earlier)));

        requireShortTakeover();

        standby.prepare(); // applies no tombstone itself
        assertThat(standby.holds(secretOf("person-1"))).isFalse();
        assertThat(standby.holds(secretOf("person-2"))).isTrue();
        assertThat(reports).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void erasureAfterTheRestore_isReported_andAppliedByLaterRestores(boolean isFolded)
            throws IOException {
        MemoryDevice restored = standby.restore(NEWEST);
        standby.erase("person-1");
        var _ = isFolded ? standby.fold() : standby.backUp();

        standby.takeOver(restored);

        assertThat(reports).singleElement().asString().contains("EERASE person-1 ");
        standby.promote(NEWEST);
        assertThat(standby.holds(secretOf("person-1"))).isFalse();
    }

    @Test
    void erasureAfterTheTakeover_reachesEarlierRecoveryPoints() throws IOException {
        standby.takeOver(standby.restore(NEWEST));
        standby.erase("person-1");
        standby.backUp();

        standby.promote(Optional.of(earlier));

        assertThat(standby.holds(secretOf("person-1"))).isFalse();
    }

    @Test
    void pruningOfTheOldHistory_keepsTheSharedSegments() throws IOException {
        standby.takeOver(standby.restore(NEWEST));
        for (int i = 0; i < 2; i++) {
            standby.now = standby.now.plus(StandbyFixture.RETENTION).plusSeconds(60);
            standby.store.append(KEPT);
            standby.fold();
        }

        assertThat(stateAt(NEWEST)).isEqualTo(standby.store.state());
    }

    @Test
    @SystemTest
    void killAtEachUpload_isCompletedByTheNextTakeover() throws IOException {
        standby.erase("person-1");
        standby.backUp();
        State before = stateAt(Optional.of(earlier));
        standby.replaceStore(standby.restore(Optional.of(earlier)));
        standby.store.append(KEPT);
        Map<String, byte[]> start = new HashMap<>(standby.bucket.contents);

        int uploads = 0;
        while (isKilledAfter(uploads)) {
            requireShortTakeover();
            assertThat(stateAt(Optional.of(earlier))).isEqualTo(before);
            standby.bucket.contents.clear();
            standby.bucket.contents.putAll(start);
            uploads++;
        }

        assertThat(uploads).isGreaterThan(8);
    }

    /** Counts the moments before and after each upload. */
    private boolean isKilledAfter(int moments) {
        AtomicInteger left = new AtomicInteger(moments);
        standby.bucket.interceptor =
                request -> {
                    if ((request.startsWith("wr") ? left.decrementAndGet() : left.get()) < 0) {
                        throw new IOException("killed");
                    }
                };
        try {
            standby.takeOver();
            return false;
        } catch (IOException _) {
            return true;
        } finally {
            standby.bucket.interceptor = _ -> {};
            standby.now = standby.now.plus(Duration.ofHours(1)); // the lock expires
        }
    }

    @Test
    void storeWithoutOrigin_isReadCompletely() throws IOException {
        MemoryDevice restored = standby.restore(NEWEST);
        restored.delete(RestoreStateFile.PATH);
        standby.replaceStore(restored);

        requireFullTakeover();
    }

    @Test
    void interveningTakeover_needsAFullTakeover() throws IOException {
        MemoryDevice late = standby.restore(NEWEST);
        standby.takeOver(standby.restore(NEWEST));
        standby.replaceStore(late);

        requireFullTakeover();
    }

    @Test
    void prunedBase_needsAFullTakeover() throws IOException {
        MemoryDevice restored = standby.restore(NEWEST);
        for (int i = 0; i < 2; i++) {
            standby.store.append(KEPT);
            standby.fold();
            standby.now = standby.now.plus(StandbyFixture.RETENTION).plusSeconds(60);
        }
        standby.backUp();
        standby.replaceStore(restored);

        requireFullTakeover();
    }

    @Test
    void missingSegment_needsAFullTakeover() throws IOException {
        standby.replaceStore(standby.restore(NEWEST));
        standby.bucket.contents.remove(segmentKeys().get(1));

        requireFullTakeover();
    }

    /** The offsets are those of the header, of the checkpoint, and of an event. */
    @ParameterizedTest
    @ValueSource(ints = {20, SegmentHeader.LENGTH_BYTES + 20, 20_000})
    @SystemTest
    void corruptSegmentThatAnErasureRewrites_needsAFullTakeover(int offset) throws IOException {
        standby.replaceStore(standby.restore(NEWEST));
        standby.erase("person-0");
        Objects.requireNonNull(standby.bucket.contents.get(segmentKeys().getFirst()))[offset] ^= 1;

        requireFullTakeover();

        standby.prepare();
        assertThat(standby.holds(secretOf("person-0"))).isFalse();
    }

    @Test
    void corruptLastSegment_needsAFullTakeover() throws IOException {
        standby.replaceStore(standby.restore(NEWEST));
        Objects.requireNonNull(standby.bucket.contents.get(segmentKeys().getLast()))[20] ^= 1;

        requireFullTakeover();
    }

    @Test
    void acceptedLoss_needsAFullTakeover() throws IOException {
        standby.replaceStore(standby.restore(NEWEST));
        standby.lossId = Optional.of(new UUID(1, 1));

        requireFullTakeover();
    }

    private void requireShortTakeover() throws IOException {
        assertThat(eventsReadByTakeover()).isLessThan(PEOPLE);
    }

    private void requireFullTakeover() throws IOException {
        assertThat(eventsReadByTakeover()).isGreaterThanOrEqualTo(standby.store.events().size());
    }

    private long eventsReadByTakeover() throws IOException {
        standby.readEvents = 0;
        standby.takeOver();
        assertThat(stateAt(NEWEST)).isEqualTo(standby.store.state());
        return standby.readEvents;
    }

    private State stateAt(Optional<Instant> time) throws IOException {
        return ExpiryBackupRestoreTest.stateOf(standby.restore(time));
    }

    private List<String> segmentKeys() {
        return standby.bucket.keys("segments/").stream()
                .filter(key -> key.endsWith(".evts"))
                .toList();
    }
}
