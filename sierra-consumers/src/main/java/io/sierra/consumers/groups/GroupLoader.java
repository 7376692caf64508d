package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.consumers.groups.IncrementalStateCodec.Replay;
import io.sierra.consumers.groups.StoredGroup.Form;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.resources.HeapBudgetPlan;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the state of a consumer group from its system stream, as of one committed position. {@link
 * IncrementalStateCodec} describes the snapshots and changes that it replays.
 */
record GroupLoader(EventReader reader, StreamId streamId, long watermark, int partitions) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLoader.class);

    static final List<byte[]> NAMES =
            List.of(
                    SystemStreamWriteGuard.GROUP_CHANGED.getBytes(UTF_8),
                    SystemStreamWriteGuard.GROUP_DELETED.getBytes(UTF_8));
    private static final EventSelection OWN_RECORDS =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, NAMES);

    /** Fixed, not derived from the heap, because every node must read what any node stores. */
    private static final int MAX_TEXT_BYTES = 1 << 20;

    private static final int MAX_TEXT_BYTES_PER_PARTITION = 128;
    private static final int PAGE_BYTES = 256 << 10;

    /**
     * The most failed streams that this node loads for one group. A group exceeds this number only
     * if a node with a much larger heap has stored it.
     */
    private static final long MAX_LOADED_STREAMS =
            HeapBudgetPlan.CURRENT.ceilingBytes(HeapBudgetPlan.Share.CLIENTS)
                    / FailedStream.HEAP_BYTES;

    /** An event of the stream. The payload is empty if the event is too large. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Entry(long version, byte[] payload, boolean isTooLarge) {}

    static int maxTextBytes(int partitions) {
        return MAX_TEXT_BYTES + MAX_TEXT_BYTES_PER_PARTITION * partitions;
    }

    /**
     * Returns true if a record is a valid state or a fragment. The server writes only such records,
     * so any other record comes from a client.
     */
    static boolean isValid(EventView event, int partitions) {
        Entry entry = entryOf(event, partitions);
        return GroupStateCodec.isFragment(entry.payload) || completeIn(entry, partitions) != null;
    }

    static boolean hasRejections(EventView event, int partitions) {
        return new String(entryOf(event, partitions).payload, UTF_8).contains("\"rejections\":");
    }

    /** Returns true if the stream still has the record of a state that was loaded earlier. */
    boolean contains(StoredGroup known) throws IOException {
        Entry entry = new Scan(known.version(), known.version(), /* isBackwards= */ false).next();
        return entry != null && Arrays.hashCode(entry.payload) == known.checksum();
    }

    /** Returns true if all records in an inclusive range of versions are parts. */
    boolean hasOnlyParts(long first, long last) throws IOException {
        Scan scan = new Scan(first, last, /* isBackwards= */ true);
        long parts = 0;
        for (Entry entry = scan.next();
                entry != null && GroupStateCodec.isPart(entry.payload);
                entry = scan.next()) {
            parts++;
        }
        return parts == last + 1 - first;
    }

    /** Returns the state at version {@code last}, reading only the records after {@code known}. */
    StoredGroup load(StoredGroup known, long last) throws IOException {
        Scan scan = new Scan(known.version() + 1, last, /* isBackwards= */ true);
        boolean hasChanges = false;
        for (Entry entry = scan.next(); entry != null; entry = scan.next()) {
            hasChanges |= GroupStateCodec.isFragment(entry.payload);
            StoredGroup found =
                    GroupStateCodec.isFragment(entry.payload)
                            ? null
                            : completeIn(entry, partitions);
            if (found != null) {
                return withChanges(withSnapshot(found, entry), last);
            }
        }
        if (!hasChanges
                && known.version() >= 0
                && new Scan(0, known.version(), /* isBackwards= */ true).next() == null) {
            // The group was deleted, and all of its records have been trimmed since.
            return StoredGroup.of(last, new byte[0], Form.COMPLETE, /* state= */ null);
        }
        return hasChanges && known.version() < 0
                ? StoredGroup.of(last, new byte[0], Form.SNAPSHOT_LOST, /* state= */ null)
                : withChanges(known, last);
    }

    /**
     * Parses a record as a complete state. Returns null if the record is not a valid state, or has
     * the wrong number of partitions.
     */
    private static @Nullable StoredGroup completeIn(Entry entry, int partitions) {
        try {
            GroupState state =
                    entry.payload.length == 0
                            ? null
                            : GroupStateCodec.stateOf(GroupStateCodec.parse(entry.payload))
                                    .settled();
            return state == null || state.group().partitions().size() == partitions
                    ? StoredGroup.of(
                            entry.version,
                            entry.payload,
                            entry.isTooLarge ? Form.TEXT_TOO_LARGE : Form.COMPLETE,
                            state)
                    : null;
        } catch (IOException e) {
            LOG.debug("ignoring an invalid consumer group state: {}", e.toString());
            return null;
        }
    }

    private StoredGroup withSnapshot(StoredGroup fallback, Entry entry) throws IOException {
        JsonNode record = GroupStateCodec.parse(entry.payload);
        if (!record.has("snapshot")) {
            return fallback;
        }
        try {
            Replay replay = Replay.of(record);
            long bytes = apply(entry, record, replay);
            return replay.failedCount() > MAX_LOADED_STREAMS
                    ? tooMany(entry)
                    : StoredGroup.snapshot(
                            entry.version - record.path("parts").asInt(),
                            entry.version,
                            entry.payload,
                            bytes,
                            replay.state());
        } catch (IllegalArgumentException | IndexOutOfBoundsException | NoSuchElementException e) {
            logCorruption(entry, e.getMessage());
            return fallback;
        }
    }

    private StoredGroup withChanges(StoredGroup start, long last) throws IOException {
        GroupState state = start.state();
        if (state == null || start.version() >= last) {
            return start;
        }
        Replay replay = new Replay(state);
        StoredGroup current = start;
        int parts = 0;
        Scan scan = new Scan(start.version() + 1, last, /* isBackwards= */ false);
        for (Entry entry = scan.next(); entry != null; entry = scan.next()) {
            boolean isPart = GroupStateCodec.isPart(entry.payload);
            if (!isPart
                    && start.form() == Form.INCREMENTAL
                    && GroupStateCodec.isFragment(entry.payload)) {
                JsonNode record = GroupStateCodec.parse(entry.payload);
                if (record.path("after").asLong() != current.version()
                        || record.path("parts").asInt() > parts) {
                    logCorruption(entry, "an earlier record is missing");
                    return current.afterGap(replay.state().fenced(), entry.version, entry.payload);
                }
                current =
                        current.changed(entry.version, entry.payload, apply(entry, record, replay));
                if (replay.failedCount() > MAX_LOADED_STREAMS) {
                    return tooMany(entry);
                }
            }
            parts = isPart ? parts + 1 : 0;
        }
        return current.with(replay.state());
    }

    /** Applies a record with its parts, and returns their total length. */
    private long apply(Entry entry, JsonNode record, Replay replay) throws IOException {
        long bytes = entry.payload.length;
        int parts = record.path("parts").asInt();
        Scan scan = new Scan(entry.version - parts, entry.version - 1, /* isBackwards= */ false);
        for (int i = 0; i < parts && replay.failedCount() <= MAX_LOADED_STREAMS; i++) {
            Entry part = scan.next();
            if (part == null || !GroupStateCodec.isPart(part.payload)) {
                throw new NoSuchElementException("a part is missing");
            }
            bytes += part.payload.length;
            replay.apply(GroupStateCodec.parse(part.payload));
        }
        replay.apply(record);
        return bytes;
    }

    private static StoredGroup tooMany(Entry entry) {
        return StoredGroup.of(
                entry.version, entry.payload, Form.TOO_MANY_STREAMS, /* state= */ null);
    }

    private void logCorruption(Entry entry, @Nullable String problem) {
        LOG.warn(
                "{}: cannot apply version {}: {}; the group continues at earlier checkpoints, and"
                        + " delivers some events again",
                streamId,
                entry.version,
                problem);
    }

    private static Entry entryOf(EventView event, int partitions) {
        boolean isTooLarge = event.payloadLengthBytes() > maxTextBytes(partitions);
        return new Entry(
                event.streamVersion(), isTooLarge ? new byte[0] : payloadOf(event), isTooLarge);
    }

    /** Iterates over an inclusive range of versions, in pages of growing size. */
    private final class Scan {
        private final Queue<Entry> page = new ArrayDeque<>();
        private @Nullable ScanRange rest;
        private long count = 1;
        private long pageBytes;

        Scan(long first, long last, boolean isBackwards) {
            rest =
                    first < 0 || first > last
                            ? null
                            : new ScanRange(first, last, isBackwards, OWN_RECORDS);
        }

        @Nullable Entry next() throws IOException {
            while (page.isEmpty() && rest != null) {
                ScanRange range = rest;
                pageBytes = 0;
                long next =
                        reader.scanStream(
                                streamId,
                                streamId.defaultPartitionKey(),
                                range,
                                count,
                                watermark,
                                this::add);
                count += page.size();
                boolean isBackwards = range.isBackwards();
                rest =
                        next == ScanRange.NO_MORE
                                ? null
                                : new ScanRange(
                                        isBackwards ? range.first() : next,
                                        isBackwards ? next : range.last(),
                                        isBackwards,
                                        OWN_RECORDS);
            }
            return page.poll();
        }

        private boolean add(EventView event) {
            page.add(entryOf(event, partitions));
            pageBytes += event.payloadLengthBytes();
            return pageBytes < PAGE_BYTES;
        }
    }
}
