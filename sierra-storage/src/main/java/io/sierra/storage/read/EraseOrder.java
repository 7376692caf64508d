package io.sierra.storage.read;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.OrderFields;
import io.sierra.storage.internal.TrimTombstoneMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A tombstone that is ready to be appended: an event that erases or expires other events of the
 * same partition. See {@link Erasure}.
 *
 * @param firstVersion first affected version that currently exists, inclusive
 * @param lastVersion last affected version, inclusive
 */
public record EraseOrder(
        long firstVersion, long lastVersion, PartitionKey partitionKey, NewEvent event) {

    private static final byte[] NO_METADATA = {};

    /**
     * Creates a tombstone that erases the existing events in an inclusive range of versions.
     *
     * @param watermark watermark of the stream's partition
     * @param id event id of the tombstone; null to let the store choose
     * @param user the requesting user; null if there are no named users
     * @return the tombstone, or null if the range has no events
     */
    public static @Nullable EraseOrder of(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            long watermark,
            long firstVersion,
            long lastVersion,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        Erasure erasure =
                find(
                        reader,
                        partitionId,
                        streamId,
                        partitionKey,
                        watermark,
                        new ScanRange(firstVersion, lastVersion, /* isBackwards= */ false),
                        /* expiry= */ null);
        return erasure == null
                ? null
                : of(
                        erasure,
                        id,
                        OrderFields.writeErasure(
                                erasure, partitionKey, user, firstVersion, /* endSequence= */ -1));
    }

    /**
     * Like {@link #of}, but also covers trimmed and lost events, which a restore can bring back.
     * The range of the tombstone is empty if no other events remain.
     */
    @Internal
    public static @Nullable EraseOrder includingTrimmed(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            long firstVersion,
            long lastVersion,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        ScanRange versions = new ScanRange(firstVersion, lastVersion, /* isBackwards= */ false);
        Erasure erasure =
                find(reader, partitionId, streamId, key, watermark, versions, /* expiry= */ null);
        long last = Math.min(lastVersion, reader.streamVersion(streamId, key, watermark));
        if (erasure == null && last < firstVersion) {
            return null;
        }
        if (erasure == null || erasure.lastVersion() < last) {
            erasure =
                    new Erasure(
                            partitionId,
                            0,
                            0,
                            0,
                            streamId,
                            erasure == null ? last + 1 : erasure.firstVersion(),
                            last,
                            erasure == null ? watermark : erasure.firstSequence(),
                            watermark - 1);
        }
        long end = lastVersion == Long.MAX_VALUE ? watermark : -1;
        return of(erasure, id, OrderFields.writeErasure(erasure, key, user, firstVersion, end));
    }

    /** Describes the events that currently exist in a version range; null if there are none. */
    static @Nullable Erasure find(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            long watermark,
            ScanRange versions,
            @Nullable Expiry expiry)
            throws IOException {
        long[] first = {-1, -1};
        long[] last = {-1, -1};
        var _ =
                reader.scanStream(
                        streamId,
                        partitionKey,
                        versions,
                        /* count= */ 1,
                        watermark,
                        event -> recordPosition(event, first));
        if (first[0] < 0) {
            return null;
        }
        var _ =
                reader.scanStream(
                        streamId,
                        partitionKey,
                        new ScanRange(versions.first(), versions.last(), /* isBackwards= */ true),
                        /* count= */ 1,
                        watermark,
                        event -> recordPosition(event, last));
        // The events may have expired between the two scans.
        return last[0] < 0
                ? null
                : new Erasure(
                        partitionId,
                        0,
                        0,
                        0,
                        streamId,
                        first[0],
                        last[0],
                        first[1],
                        last[1],
                        expiry);
    }

    /** Encodes a tombstone for a stream with the given partition key. */
    static EraseOrder of(
            Erasure erasure,
            PartitionKey key,
            @Nullable EventId id,
            @Nullable String user,
            TrimTombstoneMetadata details) {
        return of(erasure, id, OrderFields.write(erasure, key, user, details));
    }

    /** Wraps the encoded payload of a tombstone. */
    @Internal
    public static EraseOrder of(Erasure erasure, @Nullable EventId id, byte[] payload) {
        NewEvent event =
                new NewEvent(
                        Erasure.STREAM,
                        erasure.eventName().getBytes(StandardCharsets.UTF_8),
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        payload,
                        NO_METADATA);
        return new EraseOrder(
                erasure.firstVersion(),
                erasure.lastVersion(),
                Erasure.keyOf(erasure.partitionId()),
                event);
    }

    /** Marks this trim as issued by a {@code DAYS} policy, which a restore always reapplies. */
    public EraseOrder byAge() throws IOException {
        byte[] payload = event.payload();
        TrimTombstoneMetadata details = TrimTombstoneMetadata.parse(payload);
        return of(
                Objects.requireNonNull(Erasure.parse(partitionKey.hash(), 0, 0, 0, payload)),
                Erasure.keyIn(payload),
                event.id(),
                /* user= */ null,
                new TrimTombstoneMetadata(
                        details.latestMillis(), details.previousNumber(), /* isByAge= */ true));
    }

    private static boolean recordPosition(EventView event, long[] numbers) {
        numbers[0] = event.streamVersion();
        numbers[1] = event.partitionSequence();
        return false;
    }

    /** Returns the number of events covered, including those that are already erased. */
    public long events() {
        return lastVersion - firstVersion + 1;
    }
}
