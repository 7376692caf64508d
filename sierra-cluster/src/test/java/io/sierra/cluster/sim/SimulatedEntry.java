package io.sierra.cluster.sim;

import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.ReplicaLog;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a simulated log.
 *
 * @param eventId of the only event in it; 0 if it has none
 * @param erases index of an earlier entry whose event is to be erased; 0 if this is no such order
 * @param expiry of earlier events; null if this is no such order
 * @param form what is left of it
 * @param digest of the entry as it was written
 */
record SimulatedEntry(
        long term,
        int eventId,
        @Nullable Configuration configuration,
        long erases,
        @Nullable Expiry expiry,
        Form form,
        int digest)
        implements ReplicaLog.Entry {
    /** Length that makes a leader wait for answers now and then. */
    private static final int LENGTH_BYTES = 1 << 14;

    /** What is left of an entry. */
    enum Form {
        WHOLE,
        HUSK,
        /** The first place of a run. */
        RUN_START,
        /** A later one. */
        IN_RUN
    }

    SimulatedEntry(long term, int eventId, @Nullable Configuration configuration) {
        this(term, eventId, configuration, /* erases= */ 0, /* expiry= */ null);
    }

    SimulatedEntry(
            long term,
            int eventId,
            @Nullable Configuration configuration,
            long erases,
            @Nullable Expiry expiry) {
        this(
                term,
                eventId,
                configuration,
                erases,
                expiry,
                Form.WHOLE,
                Objects.hash(term, eventId, configuration, erases, expiry));
    }

    /** The same entry without content (X4). */
    SimulatedEntry husk() {
        return new SimulatedEntry(term, eventId, configuration, erases, expiry, Form.HUSK, digest);
    }

    /** Its place in a run: not even the id of its event is left (X5). */
    SimulatedEntry gone(boolean startsRun) {
        Form place = startsRun ? Form.RUN_START : Form.IN_RUN;
        return new SimulatedEntry(term, 0, null, 0, null, place, digest);
    }

    /** Whether its event has no content any more; that of a gone entry has none either. */
    boolean isHusk() {
        return form != Form.WHOLE;
    }

    boolean isGone() {
        return form == Form.RUN_START || form == Form.IN_RUN;
    }

    /** Whether it has taken a sequence of the partition, which is never given again. */
    boolean hasSequence() {
        return eventId > 0 || isGone();
    }

    /** X5: orders stay, and so do entries without events. */
    boolean mayExpire() {
        return eventId > 0 && erases == 0 && expiry == null;
    }

    @Override
    public int lengthBytes() {
        return LENGTH_BYTES;
    }
}
