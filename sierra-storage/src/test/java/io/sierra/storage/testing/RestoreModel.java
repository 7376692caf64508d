package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.EventStore;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Computes the events that a partition must have after an older backup is restored. */
public final class RestoreModel {
    private static final Pattern SNAPSHOT =
            Pattern.compile("\\{\"event_version\":\"(\\d+)\",\"stream_version\":\"(\\d+)\"}");

    private record ModelTombstone(
            Tombstone erasure, PartitionKey key, boolean isLater, boolean isByAge) {
        boolean isConditional() {
            return isLater
                    && erasure.expiry() instanceof Expiry.Trim trim
                    && !trim.isAll()
                    && !isByAge;
        }
    }

    private final StoreModel model;
    private final List<StoredEvent> inBackup;
    private final List<StoredEvent> later;
    private final List<ModelTombstone> tombstones = new ArrayList<>();

    /**
     * Reads the partition's tombstones.
     *
     * @param original the store as of its last backup
     * @param end exclusive end of the partition in the restored backup
     */
    public RestoreModel(StoreModel model, EventStore original, int partitionId, int end)
            throws IOException {
        List<StoredEvent> all = model.eventsIn(partitionId);
        this.model = model;
        this.inBackup = all.subList(0, end);
        this.later = all.subList(end, all.size());
        Map<Long, byte[]> payloads = new TreeMap<>();
        original.scanPartition(
                partitionId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> {
                    if (StoredEvent.of(event).streamId().equals(Tombstone.STREAM.toString())) {
                        byte[] payload = new byte[event.payloadLengthBytes()];
                        event.copyPayload(payload, 0);
                        payloads.put(event.partitionSequence(), payload);
                    }
                    return true;
                });
        for (Map.Entry<Long, byte[]> entry : payloads.entrySet()) {
            add(partitionId, entry.getValue(), /* isLater= */ entry.getKey() >= end);
        }
    }

    private void add(int partitionId, byte[] payload, boolean isLater) throws IOException {
        Tombstone erasure = Tombstone.parse(partitionId, 0, 0, 0, payload);
        if (erasure != null && erasure.expiry() != null) {
            PartitionKey key =
                    erasure.expiry() instanceof Expiry.Trim
                            ? Tombstone.parsePartitionKey(payload)
                            : Tombstone.partitionKeyOf(partitionId);
            tombstones.add(
                    new ModelTombstone(
                            erasure, key, isLater, TrimTombstoneMetadata.parse(payload).isByAge()));
        }
    }

    public static String snapshotMetadata(int kind, long coveredVersion) {
        return "{\"event_version\":\"%d\",\"stream_version\":\"%d\"}"
                .formatted(kind, coveredVersion);
    }

    /** Checks the events of the restored partition, up to the end of the backup. */
    public void check(List<StoredEvent> found) {
        List<StoredEvent> allowed = where(inBackup, event -> !mustBeGone(event));
        List<StoredEvent> expected = new ArrayList<>(allowed);
        for (String name : allowed.stream().map(StoredEvent::streamId).distinct().toList()) {
            List<StoredEvent> stream = where(allowed, event -> event.streamId().equals(name));
            List<StoredEvent> kept = where(found, event -> event.streamId().equals(name));
            assertThat(kept).as("restored events of %s", name).isNotEmpty();
            long first = kept.getFirst().streamVersion();
            checkTrim(stream, first, found);
            expected.removeIf(
                    event -> event.streamId().equals(name) && event.streamVersion() < first);
        }
        ModelChecker.requireEqual(found, expected, "restored partition");
    }

    private boolean mustBeGone(StoredEvent event) {
        return tombstones.stream()
                .anyMatch(tombstone -> !tombstone.isConditional() && removes(tombstone, event));
    }

    private boolean removes(ModelTombstone tombstone, StoredEvent event) {
        Tombstone erasure = tombstone.erasure;
        if (!tombstone.isLater || erasure.expiry() instanceof Expiry.Prefix) {
            return StoreModel.expires(erasure, event);
        }
        boolean isOfDeleted =
                erasure.deletesStream()
                        && event.streamId().equals(erasure.streamId() + "~")
                        && isInBackup(erasure.streamId().toString(), tombstone.key);
        return event.partitionKey().equals(tombstone.key)
                && (isOfDeleted
                        || (event.streamId().equals(erasure.streamId().toString())
                                && event.streamVersion() <= erasure.lastVersion()));
    }

    /** Returns true if the backup has the stream with this key, or emptied and so with no key. */
    private boolean isInBackup(String streamId, PartitionKey key) {
        List<StoredEvent> events = where(inBackup, event -> event.streamId().equals(streamId));
        return !events.isEmpty()
                && (events.getLast().partitionKey().equals(key)
                        || !isLiveInBackup(events.getLast()));
    }

    /** The stream must begin where the largest safe trim left it. */
    private void checkTrim(List<StoredEvent> stream, long first, List<StoredEvent> found) {
        StoredEvent last = stream.getLast();
        List<Long> trims =
                tombstones.stream()
                        .filter(ModelTombstone::isConditional)
                        .filter(trim -> trim.erasure.streamId().toString().equals(last.streamId()))
                        .filter(trim -> trim.key.equals(last.partitionKey()))
                        .map(trim -> trim.erasure.lastVersion() + 1)
                        .toList();
        Predicate<StoredEvent> isSnapshot =
                event ->
                        event.streamId().equals(last.streamId() + "~")
                                && event.partitionKey().equals(last.partitionKey());
        List<StoredEvent> restored = where(found, isSnapshot);
        List<StoredEvent> known =
                new ArrayList<>(where(inBackup, isSnapshot.and(this::isLiveInBackup)));
        known.addAll(model.liveOf(where(later, isSnapshot)));
        if (first > stream.getFirst().streamVersion()) {
            assertThat(trims).as("trims of %s", last.streamId()).contains(first);
            assertThat(isSafe(stream, first, known, restored))
                    .as("trim of %s before %d is safe", last.streamId(), first)
                    .isTrue();
        }
        // Whether a backup has a snapshot that was removed later depends on compaction timing.
        known.addAll(where(later, isSnapshot));
        if (where(later, isSnapshot.and(StoredEvent::isErased)).isEmpty()) {
            assertThat(trims)
                    .as("skipped trims of %s, which begins at %d", last.streamId(), first)
                    .noneMatch(before -> before > first && isSafe(stream, before, known, restored));
        }
    }

    private boolean isLiveInBackup(StoredEvent event) {
        return tombstones.stream()
                .noneMatch(tombstone -> !tombstone.isLater && removes(tombstone, event));
    }

    private static boolean isSafe(
            List<StoredEvent> stream,
            long before,
            List<StoredEvent> known,
            List<StoredEvent> restored) {
        List<StoredEvent> kept = where(stream, event -> event.streamVersion() >= before);
        List<StoredEvent> readable = where(known, event -> field(event, 1) >= 0);
        boolean isCovered =
                known.isEmpty()
                        || (!readable.isEmpty()
                                && readable.stream()
                                        .allMatch(snapshot ->
                                                covers(restored, snapshot, before - 1)));
        boolean keepsSnapshots =
                !stream.getFirst().streamId().endsWith("~")
                        || where(stream, event -> field(event, 1) >= 0).stream()
                                .allMatch(snapshot -> covers(kept, snapshot, field(snapshot, 2)));
        return !kept.isEmpty() && isCovered && keepsSnapshots;
    }

    /** Returns true if a snapshot of the same kind as {@code like} covers the version. */
    private static boolean covers(List<StoredEvent> snapshots, StoredEvent like, long version) {
        return snapshots.stream()
                .anyMatch(other -> field(other, 1) == field(like, 1) && field(other, 2) >= version);
    }

    /** Returns a snapshot's kind (group 1) or covered version (group 2), or -1 if absent. */
    private static long field(StoredEvent snapshot, int group) {
        Matcher metadata = SNAPSHOT.matcher(snapshot.metadata());
        return metadata.matches() ? Long.parseLong(metadata.group(group)) : -1;
    }

    private static List<StoredEvent> where(List<StoredEvent> events, Predicate<StoredEvent> test) {
        return events.stream().filter(test).toList();
    }
}
