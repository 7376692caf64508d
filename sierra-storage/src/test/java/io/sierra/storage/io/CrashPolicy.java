package io.sierra.storage.io;

import java.util.random.RandomGenerator;

/** Unsynced changes that survive a power loss. */
sealed interface CrashPolicy {
    /** Decides about one name, or about the cut of a file. */
    boolean survives();

    /**
     * Decides about one sector, of which the disk may hold any of so many contents.
     *
     * @return 0 for the oldest, which was synced, to {@code count - 1} for the newest
     */
    int version(int count);

    /** Decides about the length of a file. */
    long size(long synced, long unsynced);

    /** Exactly what was synced. */
    record Nothing() implements CrashPolicy {
        @Override
        public boolean survives() {
            return false;
        }

        @Override
        public int version(int count) {
            return 0;
        }

        @Override
        public long size(long synced, long unsynced) {
            return synced;
        }
    }

    /** Everything, as if just synced. */
    record Everything() implements CrashPolicy {
        @Override
        public boolean survives() {
            return true;
        }

        @Override
        public int version(int count) {
            return count - 1;
        }

        @Override
        public long size(long synced, long unsynced) {
            return unsynced;
        }
    }

    /** Each thing on its own; a file that grew may have any length in between. */
    record Random(RandomGenerator random) implements CrashPolicy {
        @Override
        public boolean survives() {
            return random.nextBoolean();
        }

        @Override
        public int version(int count) {
            return random.nextInt(count);
        }

        @Override
        public long size(long synced, long unsynced) {
            if (random.nextBoolean()) return random.nextBoolean() ? synced : unsynced;
            return synced < unsynced ? random.nextLong(synced, unsynced + 1) : synced;
        }
    }
}
