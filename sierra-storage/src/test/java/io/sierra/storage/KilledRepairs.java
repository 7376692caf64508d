package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.RepairPlan;
import io.sierra.storage.repair.RepairRun;
import io.sierra.testing.Scale;
import java.io.IOException;
import java.time.Instant;

/** Repairs of copies of a disk, each killed one operation later than the one before. */
final class KilledRepairs {
    /** Looks at what a repair has left. */
    interface Aftermath {
        /**
         * @param disk what was not synced is only in memory
         * @param operations how many operations came before the end
         */
        void of(MemoryDevice disk, int operations) throws IOException;
    }

    private KilledRepairs() {}

    /**
     * Kills repairs at each point at which they leave another disk, and lets one complete. Callers
     * are {@code @Scaled}.
     *
     * @param meta of the store, whose own file may be damaged
     */
    static void carryOut(
            MemoryDevice damaged, MetaFile meta, RepairPlan plan, Instant at, Aftermath aftermath)
            throws IOException {
        FaultyDevice whole = new FaultyDevice(damaged.copy());
        RepairRun.carryOut(StoreFiles.of(whole, meta), plan, at, _ -> {});
        int end = Math.toIntExact(whole.faults().count());
        for (int operations : Scale.sample(whole.faults().crashPoints(), 5)) {
            MemoryDevice attempt = damaged.copy();
            FaultyDevice faulty = new FaultyDevice(attempt);
            faulty.faults().crashAfter(operations);
            try {
                RepairRun.carryOut(StoreFiles.of(faulty, meta), plan, at, _ -> {});
                assertThat(operations).isEqualTo(end);
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("crashed as told");
                assertThat(operations).isLessThan(end);
            }
            aftermath.of(attempt, operations);
        }
    }
}
