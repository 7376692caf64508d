package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.version.ErasureErrors;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Executes an erasure with the server's rules for partition keys, snapshots and receipts, on the
 * store's thread.
 *
 * @param lastVersion inclusive
 * @param hasEventId whether the client has named the tombstone's id
 */
record InMemoryEraser(
        InMemoryEventStore store,
        String stream,
        long firstVersion,
        long lastVersion,
        boolean hasEventId) {

    /** Erases the range, idempotently by id. May return null if the range is empty. */
    @Nullable InMemoryTombstone erase(PartitionKey key, boolean isExplicitKey, UUID id)
            throws CommandException {
        InMemoryTombstone earlier = store.earlier(id, stream, InMemoryTombstone.EVENT_NAME);
        if (earlier != null) {
            return earlier;
        }
        if (firstVersion > lastVersion) {
            throw new CommandException(
                    "INVALIDARG " + ErasureErrors.reversedRange(firstVersion, lastVersion));
        }
        PartitionKey ofBase =
                SnapshotStreams.isSnapshotStream(stream)
                        ? defaultKeyOf(stream.substring(0, stream.length() - 1))
                        : key;
        if (isExplicitKey || ofBase.equals(key) || !exists(ofBase)) {
            boolean isKeyOfBase = SnapshotStreams.isSnapshotStream(stream) && ofBase.equals(key);
            if (!isExplicitKey || !(exists(key) || isKeyOfBase)) {
                requireNoContentsOutside(List.of(key));
            }
            return eraseUnder(key, id);
        }
        requireNoContentsOutside(isWhole() ? List.of(key, ofBase) : List.of(ofBase));
        if (isWhole() && exists(key)) {
            var unused = eraseUnder(key, UUID.randomUUID());
        }
        return eraseUnder(ofBase, id);
    }

    private void requireNoContentsOutside(List<PartitionKey> keys) throws CommandException {
        List<PartitionKey> withContents =
                store.streams(stream).stream()
                        .filter(events ->
                                events.get(0).stream().equals(stream) && hasContents(events))
                        .map(events -> events.get(0).key())
                        .toList();
        if (!keys.containsAll(withContents)) {
            throw new CommandException(
                    "INVALIDARG " + ErasureErrors.keyRequired(stream, withContents));
        }
    }

    private @Nullable InMemoryTombstone eraseUnder(PartitionKey key, UUID id)
            throws CommandException {
        long version = store.lastVersion(stream, key);
        if (firstVersion > version && lastVersion != Long.MAX_VALUE && !hasEventId) {
            throw new CommandException("INVALIDARG " + ErasureErrors.beyondStream(stream, version));
        }
        String snapshots = SnapshotStreams.of(stream);
        if (SystemStreamKind.of(stream) == null
                && snapshots.getBytes(UTF_8).length <= StreamId.MAX_LENGTH_BYTES
                && (isWhole() || firstVersion <= version)) {
            eraseSnapshots(snapshots, key);
        }
        eraseReceipts(key);
        return store.eraseRange(stream, key, firstVersion, lastVersion, id);
    }

    private void eraseReceipts(PartitionKey key) throws CommandException {
        InMemoryEvent last = store.log(stream, key).at(lastVersion);
        for (InMemoryEvent event : store.partition(store.partitionOf(key)).events()) {
            long version = event.key().equals(key) ? lastVersionIn(event) : -1;
            if (version >= firstVersion
                    && (version <= lastVersion
                            || (last != null && last.transaction().equals(event.transaction())))) {
                var unused =
                        store.eraseRange(
                                event.stream(),
                                key,
                                event.version(),
                                event.version(),
                                UUID.randomUUID());
            }
        }
    }

    /** Returns the last version that a receipt records for the stream, or -1. */
    private long lastVersionIn(InMemoryEvent event) {
        if (!event.name().equals(SystemEventClassifier.RECEIPT_NAME)) {
            return -1;
        }
        String versions =
                MetadataJsonCodec.readVerbatim(new String(event.payload(), UTF_8))
                        .getOrDefault("versions", "");
        try {
            return Long.parseLong(
                    MetadataJsonCodec.readVerbatim(versions).getOrDefault(stream, "-1"));
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    private void eraseSnapshots(String snapshots, PartitionKey key) throws CommandException {
        PartitionKey ownKey = defaultKeyOf(snapshots);
        // Snapshots without a key belong to the stream without a key, if there is one.
        PartitionKey defaultKey = defaultKeyOf(stream);
        boolean includesOwnKey =
                !ownKey.equals(key) && (defaultKey.equals(key) || !exists(defaultKey));
        List<InMemoryEvent> underOwnKey =
                store.stream(snapshots, ownKey).stream()
                        .filter(event ->
                                includesOwnKey
                                        && event.formerName() == null
                                        && event.name().equals(SnapshotStreams.EVENT_NAME))
                        .toList();
        if ((!underOwnKey.isEmpty() || hasContents(store.stream(snapshots, key)))
                && needsSnapshots(key)) {
            throw new CommandException(
                    "INVALIDARG "
                            + ErasureErrors.snapshotsNeeded(
                                    stream, underOwnKey.isEmpty() ? key : ownKey));
        }
        for (InMemoryEvent snapshot : underOwnKey) {
            var unused =
                    store.eraseRange(
                            snapshots,
                            ownKey,
                            snapshot.version(),
                            snapshot.version(),
                            UUID.randomUUID());
        }
        if (store.lastVersion(snapshots, key) >= 0) {
            var unused = store.eraseRange(snapshots, key, 0, Long.MAX_VALUE, UUID.randomUUID());
        }
    }

    /** Returns true if the range spares a part of a stream that was trimmed. */
    private boolean needsSnapshots(PartitionKey key) {
        InMemoryEventLog log = store.log(stream, key);
        long start = log.generationStart();
        boolean coversAll = firstVersion <= start && lastVersion >= log.end() - 1;
        return !coversAll && start < log.end() && log.at(start) == null;
    }

    private boolean isWhole() {
        return firstVersion == 0 && lastVersion == Long.MAX_VALUE;
    }

    private boolean exists(PartitionKey key) {
        return store.lastVersion(stream, key) >= 0;
    }

    private static boolean hasContents(List<InMemoryEvent> events) {
        return events.stream().anyMatch(event -> event.formerName() == null);
    }

    private static PartitionKey defaultKeyOf(String stream) throws CommandException {
        return InMemoryEventStore.keyOf(stream, /* named= */ null);
    }
}
