package io.sierra.tools.imports;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An erasure tombstone in an import file. Its versions and sequences are those of the source store.
 *
 * @param stream the erased stream, with its partition key in the target store
 * @param stored the range of the events that the source had at the time of the erasure
 * @param versions the requested range, which includes events that were trimmed before
 * @param lostFrom for an erasure up to {@code +}, the first version from which it also covers
 *     events that the source had lost; otherwise -1
 * @param millis the time of the erasure, or null if the line has none
 */
record ErasureLine(
        ImportFileReader.Location location,
        StreamRef stream,
        Tombstone stored,
        VersionSet.Range versions,
        long lostFrom,
        @Nullable Long millis) {

    static ErasureLine of(
            ImportFileReader.Location location, EventLine line, PartitionKeyMapper keys)
            throws BadLineException {
        byte[] payload = line.payload();
        Tombstone stored = Tombstone.parse(line.partitionId(), 0, 0, 0, payload);
        if (stored == null || stored.expiry() != null) {
            throw new BadLineException(
                    "the payload does not specify which events to erase, as a StreamErased line"
                            + " must");
        }
        try {
            String stream = stored.streamId().toString();
            UUID key = keys.remap(stream, Tombstone.parsePartitionKey(payload).toUuid());
            Tombstone requested = TombstonePayload.extendToRequestedRange(stored, payload);
            Tombstone covered = TombstonePayload.extendToLostEvents(stored, payload);
            return new ErasureLine(
                    location,
                    new StreamRef(stream, key),
                    stored,
                    new VersionSet.Range(requested.firstVersion(), requested.lastVersion()),
                    covered.lastVersion() == Long.MAX_VALUE ? covered.firstVersion() : -1,
                    line.timestampMillis());
        } catch (IOException | IllegalArgumentException e) {
            throw new BadLineException(
                    "the payload of a StreamErased line needs a partition_key, and its from_version"
                            + " and end_sequence must be integers",
                    e);
        }
    }

    boolean coversLostEvents() {
        return lostFrom >= 0;
    }

    /** Returns true if the event was created after the erasure. */
    boolean precedes(StreamErasurePlan.Event event) {
        return millis != null && EventAge.isAfter(millis, event.id(), event.millis());
    }

    /**
     * Returns true if the source can have had this event, up to the erasure's last version, at this
     * position and time.
     */
    boolean fitsPositionOf(StreamErasurePlan.Event event) {
        long sequence = event.sequence();
        boolean hasSequence =
                event.version() < stored.firstVersion()
                        ? sequence < stored.firstSequence()
                        : stored.firstSequence() <= sequence && sequence <= stored.lastSequence();
        return millis != null
                && event.millis() <= millis
                && event.partition() == stored.partitionId()
                && hasSequence;
    }
}
