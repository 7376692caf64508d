package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Instant;

/** Repairs copies of a disk, killing each repair one operation later than the previous one. */
public final class RepairCrashRunner {
    /** Checks the disk that an interrupted repair has left. */
    public interface CrashCheck {
        /** {@code disk} still has its unsynced data; {@code operations} ran before the kill. */
        void of(MemoryDevice disk, int operations) throws IOException;
    }

    private RepairCrashRunner() {}

    /**
     * Kills a repair at each point that changes the disk, and lets one repair complete. Callers
     * must be scaled or system tests. {@code meta} is passed because the store's own file may be
     * corrupt.
     *
     * @param fullStride the system tier runs one in this many points
     */
    public static void carryOut(
            MemoryDevice corrupted,
            StoreMetadata meta,
            RepairPlan plan,
            Instant at,
            int fullStride,
            CrashCheck aftermath)
            throws IOException {
        FaultyDevice whole = new FaultyDevice(corrupted.copy());
        RepairExecutor.execute(
                StoreFiles.of(whole, meta), plan, at, RestoreSettings.DEFAULT, BackupListener.NONE);
        int end = Math.toIntExact(whole.faults().count());
        int[] points = whole.faults().crashPoints();
        int stride = TestScale.choose(Math.clamp(points.length / 6, 1, 13), fullStride, 1);
        for (int i = (points.length - 1) % stride; i < points.length; i += stride) {
            int operations = points[i];
            MemoryDevice attempt = corrupted.copy();
            FaultyDevice faulty = new FaultyDevice(attempt);
            faulty.faults().crashAfter(operations);
            try {
                RepairExecutor.execute(
                        StoreFiles.of(faulty, meta),
                        plan,
                        at,
                        RestoreSettings.DEFAULT,
                        BackupListener.NONE);
                assertThat(operations).isEqualTo(end);
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("crashed as told");
                assertThat(operations).isLessThan(end);
            }
            aftermath.of(attempt, operations);
        }
    }
}
