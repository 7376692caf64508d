package io.sierra.storage.selection;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.agrona.collections.Int2ObjectHashMap;

/**
 * Builds the contents of a {@link SelectionIndexFile}: the lists of events by name and stream
 * category, in chunks that each cover whole transactions. Lost and corrupt frames are in no chunk,
 * so a filtered read never skips them. Not thread-safe.
 */
public final class SelectionIndexBuilder {
    /** The open chunks are encoded after this many events, which bounds their memory. */
    private static final int MAX_OPEN_EVENTS = SelectionIndexChunk.MAX_COUNT;

    private static final Comparator<EncodedIndexChunk> BY_PARTITION =
            Comparator.comparingInt(part -> part.chunk().partitionId());

    private final Int2ObjectHashMap<IndexChunkBuilder> open = new Int2ObjectHashMap<>();
    private final List<EncodedIndexChunk> encoded = new ArrayList<>();
    private final byte[] text =
            new byte[Math.max(StreamId.MAX_LENGTH_BYTES, NewEvent.MAX_NAME_LENGTH_BYTES)];
    private long openEvents;

    /**
     * Adds the next committed frame, whose body must have been verified. Moves its current event.
     */
    public void add(FrameReader frame) {
        long count = frame.endSequence() - frame.firstSequence();
        if (frame.kind() == FrameKind.GONE) {
            addGone(frame);
        } else if (frame.kind().hasEvents()
                && 0 < count
                && count <= SelectionIndexChunk.MAX_COUNT) {
            IndexChunkBuilder chunk = chunkFor(frame.partitionId(), frame.firstSequence(), count);
            addEvents(frame, chunk, chunk.extend((int) count));
            onAdded(count);
        }
    }

    private void addGone(FrameReader frame) {
        long end = frame.endSequence();
        for (long first = frame.firstSequence();
                first < end;
                first += SelectionIndexChunk.MAX_COUNT) {
            int count = (int) Math.min(end - first, SelectionIndexChunk.MAX_COUNT);
            IndexChunkBuilder chunk = chunkFor(frame.partitionId(), first, count);
            int start = chunk.extend(count);
            chunk.add(IndexTerms.GAPS, start);
            chunk.add(IndexTerms.EXPIRED, start);
            onAdded(count);
        }
    }

    private void onAdded(long count) {
        openEvents += count;
        if (openEvents >= MAX_OPEN_EVENTS) {
            encodeOpenChunks();
        }
    }

    private void addEvents(FrameReader event, IndexChunkBuilder chunk, int start) {
        long earliest = Long.MAX_VALUE;
        long latest = Long.MIN_VALUE;
        boolean isOnlyState = true;
        event.rewindEvents();
        while (event.nextEvent()) {
            if (event.isExpired()) {
                chunk.add(IndexTerms.GAPS, start);
                chunk.addExpired(event.partitionSequence());
                continue;
            }
            event.copyName(text, 0);
            chunk.add(IndexTerms.ofName(text, event.nameLengthBytes()), start);
            if (event.isErased()) {
                chunk.add(IndexTerms.ERASED, start);
            }
            event.copyStreamId(text, 0);
            int category = IndexTerms.ofCategory(text, event.streamIdLengthBytes());
            if (category != IndexTerms.NONE) {
                chunk.add(category, start);
            }
            isOnlyState &= SystemStreamKind.isState(text, event.streamIdLengthBytes());
            long nanos = event.timestampNanos();
            if (SubMillisecondTimestamp.isAssigned(nanos)) {
                chunk.add(IndexTerms.SERVER_TIMES, start);
            }
            earliest = Math.min(earliest, nanos);
            latest = Math.max(latest, nanos);
        }
        if (!isOnlyState) {
            chunk.addTimes(start, earliest, latest);
        }
    }

    public void add(SelectionIndexFile file) throws IOException {
        encoded.addAll(file.readAll());
    }

    private IndexChunkBuilder chunkFor(int partitionId, long first, long count) {
        IndexChunkBuilder chunk = open.get(partitionId);
        if (chunk == null || !chunk.accepts(first, count)) {
            if (chunk != null) {
                encoded.add(chunk.build());
            }
            chunk = new IndexChunkBuilder(partitionId, first);
            open.put(partitionId, chunk);
        }
        return chunk;
    }

    private void encodeOpenChunks() {
        open.values().forEach(chunk -> encoded.add(chunk.build()));
        open.clear();
        openEvents = 0;
    }

    /** Joins adjacent chunks, one partition at a time. Fails if an added file is corrupt. */
    public void joinChunks() throws IOException {
        encodeOpenChunks();
        List<EncodedIndexChunk> parts = new ArrayList<>(encoded);
        parts.sort(BY_PARTITION);
        encoded.clear();
        for (EncodedIndexChunk part : parts) {
            SelectionIndexChunk chunk = part.chunk();
            if (!open.containsKey(chunk.partitionId())) {
                encodeOpenChunks();
            }
            chunkFor(chunk.partitionId(), chunk.first(), chunk.count()).append(part);
        }
    }

    /** Atomically creates or replaces a file. */
    public SelectionIndexFile writeTo(Device device, UUID storeId, String path) throws IOException {
        encodeOpenChunks();
        encoded.sort(BY_PARTITION);
        return SelectionIndexFile.write(device, storeId, path, encoded);
    }
}
