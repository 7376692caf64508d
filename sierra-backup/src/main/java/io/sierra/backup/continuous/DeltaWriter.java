package io.sierra.backup.continuous;

import io.sierra.backup.BackupEventSink;
import io.sierra.backup.BackupListener;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.DeltaRecordCodec;
import io.sierra.backup.EventBackup;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.LostEntries;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes one delta, the next entry in the log of a continuous backup. The commit fails if another
 * process has created that entry first. A large delta is uploaded in parts, of which at most one is
 * in memory.
 */
final class DeltaWriter implements BackupEventSink.Appender, Closeable {
    private static final int PART_BYTES = 8 << 20;

    /** Limits the records in the entry's own object, and so the memory for prefetching. */
    private static final int INLINE_BYTES = 1 << 20;

    private final DeltaLog log;
    private final DeltaHeader previous;
    private final Appender heads;
    private final BackupListener listener;
    private final DeltaRecordCodec records = new DeltaRecordCodec();
    private final long id = DeltaHeader.newId();
    private int parts;
    private long partBytes;
    private long bytes;
    private boolean mayBeCommitted;

    /** Creates a writer that advances {@code heads}, even if the attempt fails. */
    DeltaWriter(DeltaLog log, DeltaHeader previous, Appender heads, BackupListener listener) {
        this.log = log;
        this.previous = previous;
        this.heads = heads;
        this.listener = listener;
    }

    @Override
    public long endSequenceOf(int partitionId) {
        return heads.endSequenceOf(partitionId);
    }

    @Override
    public @Nullable LastEvent lastEventOf(int partitionId) throws IOException {
        return heads.lastEventOf(partitionId);
    }

    @Override
    public void addTransaction(
            int partitionId, List<EventBackup.Event> transaction, long[] timestampsNanos)
            throws IOException {
        heads.addTransaction(partitionId, transaction, timestampsNanos);
        records.addTransaction(partitionId, transaction, timestampsNanos);
        flushAbove(PART_BYTES);
    }

    @Override
    public void addExpiredRange(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions)
            throws IOException {
        heads.addExpiredRange(partitionId, endSequence, lastVersions);
        records.addExpiredRange(partitionId, endSequence, lastVersions);
        flushAbove(PART_BYTES);
    }

    @Override
    public void addLostRange(int partitionId, long endSequence, List<LostEntries.Versions> versions)
            throws IOException {
        heads.addLostRange(partitionId, endSequence, versions);
        records.addLostRange(partitionId, endSequence, versions);
        flushAbove(PART_BYTES);
    }

    @Override
    public void recordTombstone(int partitionId, EventBackup.Event tombstone) throws IOException {
        heads.recordTombstone(partitionId, tombstone);
        records.recordTombstone(partitionId, tombstone);
        flushAbove(PART_BYTES);
    }

    @Override
    public long erasureEndSequenceOf(int partitionId) {
        return heads.erasureEndSequenceOf(partitionId);
    }

    void addCheckpoint(int partitionCount) throws IOException {
        for (int partitionId = 0; partitionId < partitionCount; partitionId++) {
            LastEvent last = heads.lastEventOf(partitionId);
            if (last != null) {
                records.recordLastEvent(partitionId, last);
            }
        }
    }

    private void flushAbove(int limit) throws IOException {
        listener.onBytesRead(partBytes + records.sizeBytes() - bytes);
        bytes = partBytes + records.sizeBytes();
        if (records.sizeBytes() > limit) {
            partBytes = bytes;
            log.createPart(previous.number() + 1, id, parts++, records.drain());
        }
    }

    long bytes() {
        return bytes;
    }

    /** Returns the new entry, or null if another writer was first. */
    @Nullable DeltaHeader commit(
            DeltaHeader.Kind kind,
            long millis,
            StoreMetadata store,
            boolean isOfOneInstant,
            Set<Integer> lagging)
            throws IOException {
        flushAbove(INLINE_BYTES);
        Set<String> features = new TreeSet<>(previous.features());
        features.addAll(store.features());
        DeltaHeader delta =
                new DeltaHeader(
                        id,
                        previous.id(),
                        previous.number() + 1,
                        kind,
                        millis,
                        previous.history(),
                        parts,
                        isOfOneInstant,
                        Math.max(previous.segmentSizeBytes(), store.segmentSizeBytes()),
                        features,
                        new TreeSet<>(lagging));
        mayBeCommitted = true; // a write that fails may have taken effect
        if (log.tryCreate(delta, records.drain())) {
            return delta;
        }
        mayBeCommitted = false;
        return null;
    }

    @Override
    public void close() throws IOException {
        for (int part = 0; part < parts && !mayBeCommitted; part++) {
            log.deletePart(previous.number() + 1, id, part);
        }
    }
}
