package io.sierra.storage.deadline;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives the {@link DeadlineTable} of a partition from the log. A saved table in {@code
 * deadlines/<partition>.bin} shortens the work; without one, the stream catalogue supplies the
 * records. The file is not synced, and is ignored unless its checksum and its last transaction
 * match. While a restored store holds its deadlines, the table omits them, and is saved under
 * another name. Thread-safe.
 */
final class DeadlineTableLoader {
    private static final Logger LOG = LoggerFactory.getLogger(DeadlineTableLoader.class);

    /** Number of events that are cheap to replay, regardless of a table's size. */
    static final int REPLAY_EVENTS = 20_000;

    /** Rebuilding one entry costs about as much as replaying this many events. */
    private static final int EVENTS_PER_ENTRY = 10;

    private static final int FORMAT_VERSION = 1;

    /** The format version, the checksum of the table, and a part of its last transaction's id. */
    private static final int HEADER_BYTES = 2 * Integer.BYTES + Long.BYTES;

    final EventReader reader;
    private final DeadlineClock clock;
    private final Device device;
    private final Partitioning partitioning;
    private final int maxSize;
    private final BooleanSupplier isClosed;

    DeadlineTableLoader(
            EventReader reader,
            DeadlineClock clock,
            Device device,
            Partitioning partitioning,
            long memoryBytes,
            BooleanSupplier isClosed) {
        this.reader = reader;
        this.clock = clock;
        this.device = device;
        this.partitioning = partitioning;
        long entries = memoryBytes / DeadlineTable.BYTES_PER_ENTRY / partitioning.partitionCount();
        this.maxSize = Math.clamp(entries, 32, 1 << 26);
        this.isClosed = isClosed;
    }

    static long keyOf(StreamId stream, int partitionId) {
        return StreamKey.of(stream, partitionId).low();
    }

    DeadlineTable emptyTable(long heldBeforeMillis) {
        DeadlineTable table = new DeadlineTable(maxSize);
        table.heldBeforeMillis = heldBeforeMillis;
        return table;
    }

    long watermark(int partitionId) {
        return reader.watermark(partitionId);
    }

    /** Returns a table that is nearly up to date. Blocks. */
    DeadlineTable load(int partitionId, boolean mayUseFile, long heldBeforeMillis)
            throws IOException {
        DeadlineTable saved = mayUseFile ? read(partitionId, heldBeforeMillis) : null;
        DeadlineTable table = saved != null ? saved : rebuild(partitionId, heldBeforeMillis);
        long start;
        do {
            requireOpen();
            start = table.end;
            replay(table, partitionId);
        } while (table.end - start > REPLAY_EVENTS / 10);
        return table;
    }

    /** Loads a table again, but fails at once if a record stream is still unreadable. Blocks. */
    DeadlineTable reload(int partitionId, ListedStream unreadable, long heldBeforeMillis)
            throws IOException {
        requireOpen();
        var _ = PendingDeadline.find(reader, unreadable, watermark(partitionId));
        return load(partitionId, /* mayUseFile= */ false, heldBeforeMillis);
    }

    private void requireOpen() {
        if (isClosed.getAsBoolean()) {
            throw new CancellationException();
        }
    }

    private DeadlineTable rebuild(int partitionId, long heldBeforeMillis) throws IOException {
        requireOpen();
        DeadlineTable table = emptyTable(heldBeforeMillis);
        table.end = watermark(partitionId);
        long[] watermarks = new long[partitioning.partitionCount()];
        watermarks[partitionId] = table.end;
        PendingDeadline.forEachRecordStream(
                reader,
                watermarks,
                /* prefix= */ "",
                /* after= */ "",
                records -> {
                    requireOpen();
                    try {
                        PendingDeadline found = PendingDeadline.find(reader, records, table.end);
                        if (found != null && found.setMillis() >= heldBeforeMillis) {
                            long key = keyOf(found.streamId(), partitionId);
                            table.put(key, clock.safeDueMillis(found), found.sequence());
                        }
                    } catch (IOException _) {
                        table.unreadable = records; // the reload reports the failure
                    }
                    return true;
                });
        return table;
    }

    /** Applies the committed events that the table does not reflect yet. */
    void replay(DeadlineTable table, int partitionId) throws IOException {
        long end = watermark(partitionId);
        if (table.end < end) {
            EventVisitor replay = new Replay(table, partitionId);
            reader.scanPartition(partitionId, table.end, end - 1, Long.MAX_VALUE, end, replay);
            table.end = end;
        }
    }

    private final class Replay implements EventVisitor {
        private final DeadlineTable table;
        private final int partitionId;
        private long transactionId;
        private long transactionStart;

        Replay(DeadlineTable table, int partitionId) {
            this.table = table;
            this.partitionId = partitionId;
        }

        @Override
        public boolean onEvent(EventView event) {
            long sequence = event.partitionSequence();
            if (event.transactionIdLeastSignificantBits() != transactionId) {
                transactionId = event.transactionIdLeastSignificantBits();
                transactionStart = sequence;
            }
            StreamId stream = streamIdOf(event);
            if (Deadline.isRecordStream(stream)) {
                long key = keyOf(Deadline.streamOf(stream), partitionId);
                PendingDeadline set = PendingDeadline.of(event);
                if (set == null || set.setMillis() < table.heldBeforeMillis) {
                    table.remove(key, sequence);
                } else {
                    table.put(key, clock.safeDueMillis(set), sequence);
                }
            } else if (table.size() > 0 && stream.equals(Tombstone.STREAM)) {
                onTombstone(event);
            } else if (table.size() > 0) {
                table.remove(keyOf(stream, partitionId), transactionStart);
            }
            return true;
        }

        private void onTombstone(EventView event) {
            byte[] payload = payloadOf(event);
            Tombstone tombstone =
                    event.partitionKeyMostSignificantBits()
                                    == Tombstone.partitionKeyOf(0).mostSignificantBits()
                            ? Tombstone.parse(partitionId, event.streamVersion(), 0, 0, payload)
                            : null;
            if (tombstone != null && Deadline.isRecordStream(tombstone.streamId())) {
                long key = keyOf(Deadline.streamOf(tombstone.streamId()), partitionId);
                table.remove(key, tombstone.lastSequence() + 1);
            }
        }
    }

    /** Returns the saved table, or null if it is missing, invalid or too old to be of use. */
    private @Nullable DeadlineTable read(int partitionId, long heldBeforeMillis) {
        String path = pathOf(partitionId, heldBeforeMillis);
        try {
            if (!device.exists(path)) {
                return null;
            }
            try (DeviceFile file = device.openForReading(path)) {
                if (file.size() <= HEADER_BYTES
                        || file.size() > HEADER_BYTES + DeadlineTable.maxEncodedBytes(maxSize)) {
                    return null;
                }
            }
            ByteBuffer in = ByteBuffer.wrap(AtomicFile.read(device, path));
            int version = in.getInt();
            int checksum = in.getInt();
            long lastTransaction = in.getLong();
            if (version != FORMAT_VERSION || checksum != checksumOf(in)) {
                return null;
            }
            DeadlineTable table = DeadlineTable.decode(in, maxSize);
            table.heldBeforeMillis = heldBeforeMillis;
            long behind = watermark(partitionId) - table.end;
            return behind <= REPLAY_EVENTS + (long) EVENTS_PER_ENTRY * table.size()
                            && lastTransaction != 0
                            && lastTransaction == transactionBefore(partitionId, table.end)
                    ? table
                    : null;
        } catch (IOException e) {
            LOG.debug("cannot read {}", path, e);
            return null;
        }
    }

    /** Saves an encoded table. A failure only makes the next startup slower. */
    void save(int partitionId, long end, ByteBuffer table, long heldBeforeMillis) {
        String path = pathOf(partitionId, heldBeforeMillis);
        try {
            ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
            header.putInt(FORMAT_VERSION).putInt(checksumOf(table));
            header.putLong(transactionBefore(partitionId, end));
            device.requireLockHeld();
            if (!device.exists(SegmentId.bucketDirectory(partitioning.bucketOf(partitionId)))) {
                return; // the data directory was deleted or unmounted
            }
            device.createDirectories(directoryOf(partitionId));
            device.delete(path);
            try (DeviceFile file = device.create(path)) {
                file.write(header.flip(), 0);
                file.write(table, HEADER_BYTES);
            }
        } catch (IOException e) {
            LOG.debug("cannot write {}", path, e);
        }
    }

    /** Returns a part of the id of the transaction that ends at a sequence; 0 if there is none. */
    private long transactionBefore(int partitionId, long end) throws IOException {
        return FirstEventReader.readFromPartition(
                        reader,
                        partitionId,
                        ScanRange.ascending(end - 1, end - 1),
                        watermark(partitionId),
                        EventView::transactionIdLeastSignificantBits)
                .orElse(0L);
    }

    private static int checksumOf(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.duplicate());
        return (int) checksum.getValue();
    }

    private String directoryOf(int partitionId) {
        return SegmentId.bucketDirectory(partitioning.bucketOf(partitionId)) + "/deadlines";
    }

    private String pathOf(int partitionId, long heldBeforeMillis) {
        String suffix = heldBeforeMillis > 0 ? ".held.bin" : ".bin";
        return directoryOf(partitionId) + "/" + partitionId + suffix;
    }
}
