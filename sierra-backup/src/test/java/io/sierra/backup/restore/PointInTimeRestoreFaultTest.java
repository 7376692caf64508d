package io.sierra.backup.restore;

import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static io.sierra.storage.testing.DeletionFixture.TRIMMED;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.EventBackup;
import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.backup.FaultyObjectStore;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever happens to a bucket, a restore is correct, fails, or reports corruption. */
@SystemTest
final class PointInTimeRestoreFaultTest {
    private static final StoreMetadata STORE =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE), 1, 1, StoreOptions.MIN_SEGMENT_BYTES);

    private Instant now = Instant.parse("2027-01-05T09:00:00Z");
    private final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);
    private final List<String> corruption = new ArrayList<>();
    private BackupTargetLocation location;
    private Instant time = now;
    private State expected;

    /** Writes three bases, with erasures in the bases and deltas after {@link #time}. */
    @BeforeEach
    void backUp(@TempDir Path staging) throws IOException {
        location = BackupTargetLocation.ofBucket(bucket, staging);
        ContinuousBackup backup =
                new ContinuousBackup(
                        location,
                        new ContinuousBackupOptions(
                                Optional.empty(),
                                OptionalLong.empty(),
                                /* takesOver= */ false,
                                /* skipsChecksums= */ false),
                        () -> now,
                        _ -> {});
        try (DeletionFixture store = new DeletionFixture(new MemoryDevice())) {
            EventBackup.Source source =
                    new ExpiryBackupRestoreTest.ServerSource(store.store) {
                        @Override
                        public EventBackup.Cut takeNewCut() {
                            return new EventBackup.Cut(
                                    Set.of(), List.of(store.end()), /* isOfOneInstant= */ true);
                        }
                    };
            store.append(KEPT, KEPT, KEPT, KEPT);
            for (int step = 0; step < 9; step++) {
                store.fill(1);
                store.erase(KEPT, step);
                store.trim(TRIMMED, store.head(TRIMMED) + 1);
                backup.backUpNewEvents(STORE, STORE.storeId(), source, BackupListener.NONE);
                backup.runMaintenance(Runnable::run, BackupListener.NONE);
                time = step == 4 ? now.plusSeconds(1) : time;
                now = now.plus(Duration.ofHours(13));
            }
        }
        assertThat(bucket.keys("manifests")).hasSize(3);
        expected = restore().orElseThrow();
        assertThat(expected.events()).filteredOn(StoredEvent::isErased).hasSize(9);
    }

    /** Returns empty if the restore fails. */
    private Optional<State> restore() throws IOException {
        corruption.clear();
        BackupListener listener =
                new BackupListener() {
                    @Override
                    public void onCorruption(String problem) {
                        corruption.add(problem);
                    }
                };
        MemoryDevice device = new MemoryDevice();
        try (BackupTarget target = location.open()) {
            DirectRestore.restore(
                    target,
                    new RecoveryPoints(target).baseBackupFor(Optional.of(time)),
                    device,
                    listener,
                    PostBackupDeletionPolicy.ERASURES,
                    time);
        } catch (IOException _) {
            assertThat(device.list("")).isEmpty();
            return Optional.empty();
        }
        return Optional.of(ExpiryBackupRestoreTest.stateOf(device));
    }

    @Test
    void outageFromAnyRequestOn_isNotTakenForCorruption() throws IOException {
        AtomicInteger left = new AtomicInteger(-1);
        bucket.interceptor =
                _ -> {
                    if (left.decrementAndGet() < 0) {
                        throw new IOException("injected");
                    }
                };
        for (int request = 0; left.get() < 0; request += TestScale.sampled(3, 1)) {
            left.set(request);
            assertThat(restore().orElse(expected)).as("request %d", request).isEqualTo(expected);
            assertThat(corruption).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lossOfAnyObjectButTheNewestDelta_changesNothingSilently(boolean isTruncated)
            throws IOException {
        List<String> keys = new ArrayList<>(bucket.keys(""));
        keys.remove(bucket.keys("log").getLast());
        for (int i : TestScale.sample(IntStream.range(0, keys.size()).toArray(), 3)) {
            String key = keys.get(i);
            byte[] intact = bucket.read(key);
            bucket.delete(key);
            if (isTruncated) {
                bucket.create(key, Arrays.copyOf(intact, intact.length / 2));
            }
            State restored = restore().orElse(expected);
            assertThat(restored.equals(expected) || !corruption.isEmpty()).as(key).isTrue();
            bucket.contents.put(key, intact);
        }
    }
}
