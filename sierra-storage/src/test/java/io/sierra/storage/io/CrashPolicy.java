package io.sierra.storage.io;

import java.util.random.RandomGenerator;

/** Decides which unsynced changes survive a simulated power loss. */
sealed interface CrashPolicy {
    /** Returns true if the next directory change or truncation survives. */
    boolean survives();

    /** Chooses a sector's surviving version, from 0 (synced) to {@code count - 1} (newest). */
    int version(int count);

    /** Chooses the surviving length of a file. */
    long size(long synced, long unsynced);

    record LoseAll() implements CrashPolicy {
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

    record KeepAll() implements CrashPolicy {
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

    /** Decides each change at random. A file that grew may keep any intermediate length. */
    record RandomSubset(RandomGenerator random) implements CrashPolicy {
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
