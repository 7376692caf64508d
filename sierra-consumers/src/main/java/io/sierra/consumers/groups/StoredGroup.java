package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's state as loaded from its system stream at one version, with the bookkeeping
 * that is needed to store the next change.
 *
 * @param checksum identifies the record's payload, because a recovery can reuse its version
 * @param state null if the group does not exist, or cannot be loaded
 * @param textBytes the length of the newest complete state or snapshot record
 * @param base the first version that the state depends on
 * @param roomBytes how much may be stored as changes before the next snapshot
 */
record StoredGroup(
        long version,
        int checksum,
        Form form,
        @Nullable GroupState state,
        int textBytes,
        long base,
        long roomBytes) {
    static final StoredGroup NONE = new StoredGroup(-1, 0, Form.COMPLETE, null, 0, 0, 0);

    /** Keeps a small group from alternating between snapshots and changes. */
    private static final int MIN_ROOM_BYTES = 4 << 10;

    enum Form {
        /** A state or a deletion that no change can follow. */
        COMPLETE,
        /** A snapshot, and any number of changes. */
        INCREMENTAL,
        TEXT_TOO_LARGE,
        TOO_MANY_STREAMS,
        /** Only changes remain, for example after a repair. */
        SNAPSHOT_LOST
    }

    static StoredGroup of(long version, byte[] payload, Form form, @Nullable GroupState state) {
        return new StoredGroup(
                version,
                Arrays.hashCode(payload),
                form,
                state,
                payload.length,
                version,
                /* roomBytes= */ 0);
    }

    /** Describes a snapshot, whose records have {@code bytes} in total. */
    static StoredGroup snapshot(
            long base, long version, byte[] payload, long bytes, GroupState state) {
        return new StoredGroup(
                version,
                Arrays.hashCode(payload),
                Form.INCREMENTAL,
                state,
                payload.length,
                base,
                Math.max(bytes, MIN_ROOM_BYTES));
    }

    @Nullable ConsumerGroup group() {
        return state == null ? null : state.group();
    }

    StoredGroup changed(long newVersion, byte[] payload, long bytes) {
        return new StoredGroup(
                newVersion,
                Arrays.hashCode(payload),
                form,
                state,
                textBytes,
                base,
                roomBytes - bytes);
    }

    /** Describes the state that replaces a change whose predecessor is lost. */
    StoredGroup afterGap(GroupState safe, long newVersion, byte[] payload) {
        return new StoredGroup(
                newVersion,
                Arrays.hashCode(payload),
                Form.COMPLETE,
                safe,
                textBytes,
                base,
                /* roomBytes= */ 0);
    }

    int failedCount() {
        return state == null ? 0 : state.failedCount();
    }

    StoredGroup with(GroupState newState) {
        return new StoredGroup(version, checksum, form, newState, textBytes, base, roomBytes);
    }
}
