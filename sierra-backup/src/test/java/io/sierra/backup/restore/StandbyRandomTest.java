package io.sierra.backup.restore;

import static io.sierra.backup.restore.StandbyFixture.secretOf;
import static io.sierra.storage.testing.DeletionFixture.ENDED;
import static io.sierra.storage.testing.DeletionFixture.TRIMMED;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Alternates appends, erasures, trims, folds, pruning, takeovers and interrupted runs of a standby.
 * Each promotion must equal a restore into an empty directory, and hold no erased text.
 */
@SystemTest
final class StandbyRandomTest {
    private static final int STEPS = 40;

    private final List<String> people = new ArrayList<>();
    private final List<String> erased = new ArrayList<>();
    private final List<Instant> recoveryPoints = new ArrayList<>();

    /** The number of erasures that the newest base has applied. */
    private int foldedErasures;

    private StandbyFixture standby;
    private SplittableRandom random = new SplittableRandom(0);

    private interface Run {
        void on(Device device) throws IOException;
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(2, 100));
    }

    @BeforeEach
    void open(@TempDir Path staging) throws IOException {
        standby = new StandbyFixture(staging);
    }

    @AfterEach
    void close() throws IOException {
        standby.close();
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void promotion_equalsAFreshRestore(long seed) throws IOException {
        random = new SplittableRandom(seed);
        SegmentCodec codec = seed % 2 == 0 ? SegmentCodec.NONE : SegmentCodec.ZSTD;
        standby.settings = new RestoreSettings(codec, null, ArchiveGracePeriod.DEFAULT, false);
        if (seed % 4 >= 2) {
            standby.useColdStorage(codec);
        }
        recoveryPoints.add(standby.backUp());
        for (int step = 0; step < STEPS; step++) {
            change("person-" + step);
            backUp();
            prepare();
            if (random.nextInt(6) == 0) {
                promoteCopy();
            }
        }
        promoteCopy();
    }

    private void change(String person) throws IOException {
        DeletionFixture store = standby.store;
        store.fill(1);
        standby.appendPerson(person);
        people.add(person);
        switch (random.nextInt(8)) {
            case 0 -> store.trim(TRIMMED, store.head(TRIMMED));
            case 1 -> store.trimAll(ENDED);
            case 2 -> store.expire("telemetry-");
            case 3, 4 -> {
                erased.add(people.remove(random.nextInt(people.size())));
                standby.erase(erased.getLast());
            }
            default -> {}
        }
    }

    private void backUp() throws IOException {
        if (random.nextInt(4) == 0) {
            standby.now = standby.now.plus(Duration.ofHours(random.nextInt(60)));
        }
        if (random.nextInt(3) == 0) {
            recoveryPoints.add(standby.fold());
            foldedErasures = erased.size();
        } else {
            recoveryPoints.add(standby.backUp());
        }
        if (random.nextInt(8) == 0) {
            takeOver();
            foldedErasures = erased.size();
            // The new history may lack these people.
            people.clear();
            recoveryPoints.add(standby.now);
        }
    }

    /** Mostly builds on the restored base. Either way, the backup must then equal the store. */
    private void takeOver() throws IOException {
        standby.replaceStore(standby.restore(recentTime()));
        if (random.nextInt(4) == 0) {
            standby.origin = Optional.empty();
        }
        standby.takeOver();
        assertThat(ExpiryBackupRestoreTest.stateOf(standby.restore(Optional.empty())))
                .isEqualTo(standby.store.state());
    }

    private Optional<Instant> recentTime() {
        recoveryPoints.removeIf(standby.now.minus(StandbyFixture.RETENTION)::isAfter);
        return random.nextBoolean()
                ? Optional.empty()
                : Optional.of(recoveryPoints.get(random.nextInt(recoveryPoints.size())));
    }

    private void prepare() throws IOException {
        switch (random.nextInt(4)) {
            case 0 -> interrupt(standby::prepare);
            case 1 -> {} // the timer misses a base
            default -> {
                standby.prepare();
                requireNoTextOf(erased.subList(0, foldedErasures));
                assertThat(standby.prepare().downloadedSegments()).isZero();
            }
        }
    }

    /** Kills a run at a random file operation, with or without a power loss. */
    private void interrupt(Run run) {
        FaultyDevice faulty = new FaultyDevice(standby.disk);
        faulty.faults().crashAfter(random.nextInt(1 << random.nextInt(3, 9)));
        try {
            run.on(faulty);
        } catch (IOException _) {
            // The next run or the promotion must cope with whatever is left.
        }
        standby.useDisk(
                random.nextBoolean()
                        ? standby.disk.crash(random)
                        : standby.disk.crashKeepingAllUnsynced());
    }

    private void promoteCopy() throws IOException {
        MemoryDevice disk = standby.disk;
        MemoryDevice cold = standby.cold;
        standby.cold = cold.copy();
        standby.useDisk(disk.copy());
        Optional<Instant> time = recentTime();
        if (random.nextInt(3) == 0) {
            interrupt(device -> standby.restore(device, standby.settings, time));
        }
        if (!standby.disk.exists(StoreMetadata.PATH)) {
            standby.restore(standby.disk, standby.settings, time);
        }
        requireNoTextOf(erased);
        if (time.isEmpty() && !people.isEmpty()) {
            assertThat(standby.holds(secretOf(people.getFirst()))).isTrue();
        }
        standby.requirePromoted(time);
        standby.cold = cold;
        standby.useDisk(disk);
    }

    private void requireNoTextOf(List<String> names) throws IOException {
        for (String name : names) {
            assertThat(standby.holds(secretOf(name))).as(name).isFalse();
        }
    }
}
