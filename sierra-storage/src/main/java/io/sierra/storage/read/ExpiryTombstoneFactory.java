package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates the tombstones that expire old events, either of one stream (a trim) or of all streams
 * with a name prefix; see {@link Expiry}.
 */
public final class ExpiryTombstoneFactory {
    /** A trim of more events than this records no names. */
    private static final int MAX_NAMED_EVENTS = 1_000;

    /** A trim with more event names than this records none. */
    private static final int MAX_NAMES = 16;

    private ExpiryTombstoneFactory() {}

    /**
     * Creates a tombstone that trims a stream's events before {@code beforeVersion}.
     *
     * @param watermark watermark of the stream's partition
     * @param id event id of the tombstone; null to let the store choose
     * @param user the requesting user; null if there are no named users
     * @return the tombstone, or null if there are no such events
     */
    public static @Nullable NewTombstone createTrim(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            long beforeVersion,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        Tombstone erasure =
                beforeVersion <= 0
                        ? null
                        : NewTombstone.find(
                                reader,
                                partitionId,
                                streamId,
                                key,
                                watermark,
                                upTo(beforeVersion - 1),
                                new Expiry.Trim(/* isAll= */ false, /* snapshotsEnd= */ 0));
        return erasure == null
                ? null
                : NewTombstone.of(
                        erasure, key, id, user, detailsOf(erasure, reader, key, watermark));
    }

    /**
     * Creates a tombstone that ends a stream generation and deletes its snapshots, even if all its
     * events have already expired. Returns null if the generation has no events and no snapshots.
     */
    public static @Nullable NewTombstone createTrimAll(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        boolean hasSnapshots = hasSnapshots(reader, streamId, key, watermark);
        long last = reader.streamVersion(streamId, key, watermark);
        if (last < 0
                || (!hasSnapshots
                        && last < reader.generationStartVersion(streamId, key, watermark))) {
            return null;
        }
        Expiry expiry = new Expiry.Trim(/* isAll= */ true, hasSnapshots ? watermark : 0);
        Tombstone remaining =
                NewTombstone.find(
                        reader,
                        partitionId,
                        streamId,
                        key,
                        watermark,
                        upTo(Long.MAX_VALUE),
                        expiry);
        Tombstone erasure =
                new Tombstone(
                        partitionId,
                        0,
                        0,
                        0,
                        streamId,
                        remaining == null ? last + 1 : remaining.firstVersion(),
                        last,
                        remaining == null ? watermark : remaining.firstSequence(),
                        remaining == null ? watermark - 1 : remaining.lastSequence(),
                        expiry);
        return NewTombstone.of(erasure, key, id, user, detailsOf(erasure, reader, key, watermark));
    }

    /** Finds the latest timestamp among the events that this trim and earlier ones remove. */
    private static TrimTombstoneMetadata detailsOf(
            Tombstone trim, EventReader reader, PartitionKey key, long watermark)
            throws IOException {
        TrimTombstoneMetadata history = reader.latestTrimMetadata(trim.streamId(), key, watermark);
        long[] latest = {history.latestMillis()};
        EventVisitor trackLatest =
                event -> {
                    latest[0] =
                            Math.max(
                                    latest[0],
                                    TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()));
                    return true;
                };
        // Timestamps usually ascend, so start at the last event; the filter then skips old
        // segments.
        ScanRange rest =
                new ScanRange(trim.firstVersion(), trim.lastVersion(), /* isBackwards= */ true);
        long next =
                reader.scanStream(
                        trim.streamId(), key, rest, /* count= */ 1, watermark, trackLatest);
        while (next != ScanRange.NO_MORE) {
            rest = rest.from(next).selecting(new EventSelection(latest[0] + 1, Long.MAX_VALUE));
            next =
                    reader.scanStream(
                            trim.streamId(), key, rest, Long.MAX_VALUE, watermark, trackLatest);
        }
        return new TrimTombstoneMetadata(
                latest[0],
                history.previousNumber(),
                /* isByAge= */ false,
                TrimTombstoneMetadata.UNKNOWN,
                lastSequenceByName(trim, reader, key, watermark));
    }

    /** See {@link TrimTombstoneMetadata#lastSequenceByName}. */
    private static Map<String, Long> lastSequenceByName(
            Tombstone trim, EventReader reader, PartitionKey key, long watermark)
            throws IOException {
        long events = trim.lastVersion() - trim.firstVersion() + 1;
        if (events <= 0
                || events > MAX_NAMED_EVENTS
                || DisposableStreams.isDisposablePrefix(trim.streamId().toString())) {
            return Map.of();
        }
        Map<String, Long> names = new HashMap<>();
        long[] unnamed = {events};
        EventVisitor collect =
                event -> {
                    byte[] stored = event.storedName();
                    String name = new String(stored, UTF_8);
                    names.put(name, event.partitionSequence());
                    unnamed[0] -= Arrays.equals(stored, name.getBytes(UTF_8)) ? 1 : 0;
                    return names.size() <= MAX_NAMES;
                };
        ScanRange versions = ScanRange.ascending(trim.firstVersion(), trim.lastVersion());
        var _ = reader.scanStream(trim.streamId(), key, versions, events, watermark, collect);
        return unnamed[0] == 0 && names.size() <= MAX_NAMES ? names : Map.of();
    }

    private static boolean hasSnapshots(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(streamId);
        return snapshots != null
                && reader.scanStream(
                                snapshots,
                                key,
                                upTo(Long.MAX_VALUE),
                                /* count= */ 0,
                                watermark,
                                _ -> false)
                        != ScanRange.NO_MORE;
    }

    private static ScanRange upTo(long lastVersion) {
        return ScanRange.ascending(0, lastVersion);
    }

    /**
     * Creates a tombstone for all streams with a prefix, to append under {@link
     * Tombstone#partitionKeyOf}.
     *
     * @param except see {@link Expiry.Prefix}
     * @param firstSequence no stream with an event in the range may have an event left before it
     * @param endSequence exclusive; must not exceed the watermark
     */
    public static NewEvent createPrefixExpiry(
            int partitionId,
            String prefix,
            List<String> except,
            long firstSequence,
            long endSequence) {
        return createPrefixExpiry(
                partitionId,
                prefix,
                except,
                firstSequence,
                endSequence,
                TrimTombstoneMetadata.NONE);
    }

    /** Creates a prefix tombstone with optional fields. */
    public static NewEvent createPrefixExpiry(
            int partitionId,
            String prefix,
            List<String> except,
            long firstSequence,
            long endSequence,
            TrimTombstoneMetadata details) {
        Tombstone erasure =
                new Tombstone(
                        partitionId,
                        0,
                        0,
                        0,
                        Tombstone.STREAM,
                        0,
                        -1,
                        firstSequence,
                        endSequence - 1,
                        new Expiry.Prefix(prefix, except));
        return NewTombstone.of(
                        erasure,
                        Tombstone.partitionKeyOf(partitionId),
                        /* id= */ null,
                        /* user= */ null,
                        details)
                .event();
    }
}
