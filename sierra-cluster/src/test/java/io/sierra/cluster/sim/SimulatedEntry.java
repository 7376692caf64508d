package io.sierra.cluster.sim;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a simulated log.
 *
 * @param eventId id of the entry's only event; 0 if it has none
 * @param erases index of the entry that this tombstone erases; 0 if this is no such tombstone
 * @param expiry the entries that this trim expires; null if this is no trim
 * @param digest hash of the entry as originally written
 */
record SimulatedEntry(
        long term,
        int eventId,
        @Nullable VoterConfiguration configuration,
        long erases,
        @Nullable SimulatedTrim expiry,
        Form form,
        int digest)
        implements ReplicaLog.Entry {
    /** Nominal entry size; large enough that leaders sometimes fill their flow-control window. */
    private static final int LENGTH_BYTES = 1 << 14;

    /** How much of an entry remains after erasure or expiry. */
    enum Form {
        WHOLE,
        ERASED,
        /** The first index of an expired range. */
        RUN_START,
        /** Any index of an expired range except the first. */
        IN_RUN
    }

    SimulatedEntry(long term, int eventId, @Nullable VoterConfiguration configuration) {
        this(term, eventId, configuration, /* erases= */ 0, /* expiry= */ null);
    }

    SimulatedEntry(
            long term,
            int eventId,
            @Nullable VoterConfiguration configuration,
            long erases,
            @Nullable SimulatedTrim expiry) {
        this(
                term,
                eventId,
                configuration,
                erases,
                expiry,
                Form.WHOLE,
                Objects.hash(term, eventId, configuration, erases, expiry));
    }

    /** Returns a copy of this entry with its contents erased (rule X4). */
    SimulatedEntry erased() {
        return new SimulatedEntry(
                term, eventId, configuration, erases, expiry, Form.ERASED, digest);
    }

    /** Returns this entry as part of an expired range, without even its event id (rule X5). */
    SimulatedEntry gone(boolean startsRun) {
        Form place = startsRun ? Form.RUN_START : Form.IN_RUN;
        return new SimulatedEntry(term, 0, null, 0, null, place, digest);
    }

    /** Returns true if the contents are erased or the entry has expired. */
    boolean isErased() {
        return form != Form.WHOLE;
    }

    boolean isGone() {
        return form == Form.RUN_START || form == Form.IN_RUN;
    }

    /** Returns true if the entry occupies a partition sequence, which is never reused. */
    boolean hasSequence() {
        return eventId > 0 || isGone();
    }

    /** Returns true for plain events; tombstones and control entries never expire (rule X5). */
    boolean mayExpire() {
        return eventId > 0 && erases == 0 && expiry == null;
    }

    @Override
    public int lengthBytes() {
        return LENGTH_BYTES;
    }
}
