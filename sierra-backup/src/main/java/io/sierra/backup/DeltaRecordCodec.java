package io.sierra.backup;

import io.sierra.backup.EventBackup.Event;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Encodes the contents of a delta, one increment of a continuous backup. Each call to this {@link
 * BackupEventSink} becomes a binary record, and {@link #replay} turns the records back into calls.
 */
public final class DeltaRecordCodec implements BackupEventSink {
    private static final byte TRANSACTION = 1;
    private static final byte GONE = 2;
    private static final byte LATER_TOMBSTONE = 3;
    private static final byte LAST_EVENT = 4;
    private static final byte LOST = 5;

    /** Upper bound for the fixed fields of a record, or of a stream version in a record. */
    private static final int FIXED_BYTES = 32;

    private ByteBuffer out = ByteBuffer.allocate(0);

    public int sizeBytes() {
        return out.position();
    }

    /** Removes all records. The result is valid until the next record is added. */
    public ByteBuffer drain() {
        ByteBuffer records = out.slice(0, sizeBytes());
        out.clear();
        return records;
    }

    private void begin(byte type, int partitionId, long sequence, long maxBytes) {
        int needed = Math.toIntExact(sizeBytes() + FIXED_BYTES + maxBytes);
        if (needed > out.capacity()) {
            out = ByteBuffer.allocate(Math.max(needed, 2 * sizeBytes())).put(out.flip());
        }
        out.put(type).putChar((char) partitionId).putLong(sequence);
    }

    @Override
    public void addTransaction(int partitionId, List<Event> transaction, long[] timestampsNanos) {
        putEvents(TRANSACTION, partitionId, transaction, timestampsNanos);
    }

    @Override
    public void recordTombstone(int partitionId, Event tombstone) {
        putEvents(LATER_TOMBSTONE, partitionId, List.of(tombstone), new long[1]);
    }

    private void putEvents(byte type, int partitionId, List<Event> events, long[] timestampsNanos) {
        Event first = events.getFirst();
        // A record is never longer than the frame with the same events.
        begin(
                type,
                partitionId,
                first.sequence(),
                FrameEncoder.lengthOf(events.stream().map(Event::event).toList()));
        putUuid(first.partitionKey().toUuid());
        putUuid(first.transactionId());
        out.putInt(events.size());
        for (int i = 0; i < events.size(); i++) {
            Event stored = events.get(i);
            NewEvent event = stored.event();
            putUuid(stored.id().toUuid());
            out.putLong(timestampsNanos[i]);
            out.put((byte) event.streamId().lengthBytes()).put(event.streamId().utf8());
            out.put((byte) event.name().length).put(event.name());
            out.putInt(event.payload().length).put(event.payload());
            out.putInt(event.metadata().length).put(event.metadata());
            out.putLong(stored.streamVersion()).put((byte) (stored.isErased() ? 1 : 0));
        }
    }

    @Override
    public void addExpiredRange(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions) {
        begin(GONE, partitionId, endSequence, (long) FIXED_BYTES * lastVersions.size());
        out.putInt(lastVersions.size());
        for (LostEntries.Versions last : lastVersions) {
            out.putLong(last.keyHigh()).putLong(last.keyLow()).putLong(last.firstVersion());
        }
    }

    @Override
    public void addLostRange(
            int partitionId, long endSequence, List<LostEntries.Versions> versions) {
        begin(LOST, partitionId, endSequence, (long) FIXED_BYTES * versions.size());
        out.putInt(versions.size());
        for (LostEntries.Versions lost : versions) {
            out.putLong(lost.keyHigh()).putLong(lost.keyLow()).putLong(lost.firstVersion());
            out.putInt(lost.count());
        }
    }

    @Override
    public void recordLastEvent(int partitionId, LastEvent last) {
        begin(LAST_EVENT, partitionId, last.sequence(), /* maxBytes= */ 0);
        putUuid(last.id().toUuid());
    }

    private void putUuid(UUID id) {
        out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    /** Passes records, whose checksum the caller has verified, to a sink. */
    static void replay(ByteBuffer in, BackupEventSink sink) throws IOException {
        while (in.hasRemaining()) {
            byte type = in.get();
            int partitionId = in.getChar();
            long sequence = in.getLong();
            switch (type) {
                case TRANSACTION, LATER_TOMBSTONE ->
                        replayEvents(in, type, partitionId, sequence, sink);
                case GONE -> sink.addExpiredRange(partitionId, sequence, versions(in, type));
                case LOST -> sink.addLostRange(partitionId, sequence, versions(in, type));
                case LAST_EVENT ->
                        sink.recordLastEvent(
                                partitionId,
                                new LastEvent(sequence, new EventId(in.getLong(), in.getLong())));
                default ->
                        throw new IOException(
                                "a delta has the unknown record type %d: use the release that wrote the backup"
                                        .formatted(type));
            }
        }
    }

    private static void replayEvents(
            ByteBuffer in, byte type, int partitionId, long sequence, BackupEventSink sink)
            throws IOException {
        PartitionKey key = new PartitionKey(in.getLong(), in.getLong());
        UUID transactionId = new UUID(in.getLong(), in.getLong());
        long[] nanos = new long[in.getInt()];
        List<Event> events = new ArrayList<>(nanos.length);
        for (int i = 0; i < nanos.length; i++) {
            EventId id = new EventId(in.getLong(), in.getLong());
            nanos[i] = in.getLong();
            NewEvent event =
                    new NewEvent(
                            StreamId.ofUtf8(readBytes(in, Byte.toUnsignedInt(in.get()))),
                            readBytes(in, Byte.toUnsignedInt(in.get())),
                            id,
                            ExpectedVersion.any(),
                            TimeUnit.NANOSECONDS.toMillis(nanos[i]),
                            readBytes(in, in.getInt()),
                            readBytes(in, in.getInt()));
            events.add(
                    new Event(
                            event,
                            id,
                            key,
                            transactionId,
                            sequence + i,
                            in.getLong(),
                            in.get() != 0));
        }
        if (type == TRANSACTION) {
            sink.addTransaction(partitionId, events, nanos);
        } else {
            sink.recordTombstone(partitionId, events.getFirst());
        }
    }

    private static List<LostEntries.Versions> versions(ByteBuffer in, byte type) {
        List<LostEntries.Versions> versions = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            versions.add(
                    new LostEntries.Versions(
                            in.getLong(),
                            in.getLong(),
                            in.getLong(),
                            type == LOST ? in.getInt() : 1));
        }
        return versions;
    }

    public static byte[] readBytes(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
