package io.sierra.storage.read;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A tombstone that is ready to be appended: an event that erases or expires other events of the
 * same partition. {@link Tombstone} is the form of a stored tombstone.
 *
 * @param firstVersion first affected version that currently exists, inclusive
 * @param lastVersion last affected version, inclusive
 */
public record NewTombstone(
        long firstVersion, long lastVersion, PartitionKey partitionKey, NewEvent event) {

    private static final byte[] NO_METADATA = {};

    private record Position(long version, long sequence) {
        static Position of(EventView event) {
            return new Position(event.streamVersion(), event.partitionSequence());
        }
    }

    /**
     * Creates a tombstone that erases the existing events in an inclusive range of versions.
     *
     * @param watermark watermark of the stream's partition
     * @param id event id of the tombstone; null to let the store choose
     * @param user the requesting user; null if there are no named users
     * @return the tombstone, or null if the range has no events
     */
    public static @Nullable NewTombstone createErasure(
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
        Tombstone erasure =
                find(
                        reader,
                        partitionId,
                        streamId,
                        partitionKey,
                        watermark,
                        ScanRange.ascending(firstVersion, lastVersion),
                        /* expiry= */ null);
        return erasure == null
                ? null
                : of(
                        erasure,
                        id,
                        TombstonePayload.encodeErasure(
                                erasure, partitionKey, user, firstVersion, /* endSequence= */ -1));
    }

    /**
     * Like {@link #createErasure}, but also covers trimmed and lost events, which a restore can
     * bring back. The range of the tombstone is empty if no other events remain.
     */
    public static @Nullable NewTombstone createErasureIncludingTrimmed(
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
        ScanRange versions = ScanRange.ascending(firstVersion, lastVersion);
        Tombstone erasure =
                find(reader, partitionId, streamId, key, watermark, versions, /* expiry= */ null);
        long last = Math.min(lastVersion, reader.streamVersion(streamId, key, watermark));
        if (erasure == null && last < firstVersion) {
            return null;
        }
        if (erasure == null || erasure.lastVersion() < last) {
            erasure =
                    new Tombstone(
                            partitionId,
                            0,
                            0,
                            0,
                            streamId,
                            erasure == null ? last + 1 : erasure.firstVersion(),
                            last,
                            erasure == null ? watermark : erasure.firstSequence(),
                            watermark - 1,
                            /* expiry= */ null);
        }
        long end = lastVersion == Long.MAX_VALUE ? watermark : -1;
        return of(
                erasure, id, TombstonePayload.encodeErasure(erasure, key, user, firstVersion, end));
    }

    /** Describes the events that currently exist in a version range; null if there are none. */
    static @Nullable Tombstone find(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            long watermark,
            ScanRange versions,
            @Nullable Expiry expiry)
            throws IOException {
        Position first =
                FirstEventReader.readFromStream(
                                reader, streamId, partitionKey, versions, watermark, Position::of)
                        .orElse(null);
        if (first == null) {
            return null;
        }
        ScanRange backwards =
                new ScanRange(versions.first(), versions.last(), /* isBackwards= */ true);
        Position last =
                FirstEventReader.readFromStream(
                                reader, streamId, partitionKey, backwards, watermark, Position::of)
                        .orElse(null);
        // The events may have expired between the two scans.
        return last == null
                ? null
                : new Tombstone(
                        partitionId,
                        0,
                        0,
                        0,
                        streamId,
                        first.version(),
                        last.version(),
                        first.sequence(),
                        last.sequence(),
                        expiry);
    }

    /** Encodes a tombstone for a stream with the given partition key. */
    static NewTombstone of(
            Tombstone erasure,
            PartitionKey key,
            @Nullable EventId id,
            @Nullable String user,
            TrimTombstoneMetadata details) {
        return of(erasure, id, TombstonePayload.encode(erasure, key, user, details));
    }

    /** Wraps the encoded payload of a tombstone. */
    public static NewTombstone of(Tombstone erasure, @Nullable EventId id, byte[] payload) {
        NewEvent event =
                new NewEvent(
                        Tombstone.STREAM,
                        erasure.eventName().getBytes(StandardCharsets.UTF_8),
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        payload,
                        NO_METADATA);
        return new NewTombstone(
                erasure.firstVersion(),
                erasure.lastVersion(),
                Tombstone.partitionKeyOf(erasure.partitionId()),
                event);
    }

    /** Marks this trim as issued by a {@code DAYS} policy, which a restore always reapplies. */
    public NewTombstone withAgeRetentionFlag() throws IOException {
        byte[] payload = event.payload();
        TrimTombstoneMetadata details = TrimTombstoneMetadata.parse(payload);
        return of(
                Objects.requireNonNull(Tombstone.parse(partitionKey.hash(), 0, 0, 0, payload)),
                Tombstone.parsePartitionKey(payload),
                event.id(),
                /* user= */ null,
                new TrimTombstoneMetadata(
                        details.latestMillis(),
                        details.previousNumber(),
                        /* isByAge= */ true,
                        details.eventsEnd(),
                        details.lastSequenceByName()));
    }

    /** Returns the number of events covered, including those that are already erased. */
    public long eventCount() {
        return lastVersion - firstVersion + 1;
    }
}
