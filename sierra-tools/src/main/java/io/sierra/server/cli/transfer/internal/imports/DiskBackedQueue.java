package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.transfer.internal.format.EventLine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A queue of parsed lines in a temporary file. All lines must be added before any is taken. */
final class DiskBackedQueue implements AutoCloseable {
    private final TempFile file = new TempFile();
    private final DataOutputStream out =
            new DataOutputStream(new BufferedOutputStream(file.output()));
    private @Nullable DataInputStream in;
    private long added;
    private long size;

    DiskBackedQueue() throws IOException {}

    void add(ImportBatch.Item item) throws IOException {
        EventLine event = item.event();
        Long timestamp = event.timestampMillis();
        out.writeUTF(item.location().label());
        out.writeLong(item.location().lineNumber());
        out.writeUTF(event.stream());
        out.writeUTF(event.name());
        writeOptional(event.eventId());
        writeOptional(event.partitionKey());
        writeOptional(timestamp);
        writeBytes(event.payload());
        writeBytes(event.metadata());
        out.writeLong(event.streamVersion());
        out.writeInt(event.partitionId());
        out.writeLong(event.partitionSequence());
        writeOptional(event.afterEventId());
        out.writeBoolean(item.hasDerivedId());
        added++;
        size++;
    }

    long size() {
        return size;
    }

    private void writeOptional(@Nullable Object value) throws IOException {
        out.writeUTF(value == null ? "" : value.toString());
    }

    private void writeBytes(byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Removes and returns the next batch of lines, which is empty at the end. */
    List<ImportBatch.Item> takeBatch() throws IOException {
        if (in == null) {
            out.flush();
            in = new DataInputStream(new BufferedInputStream(file.input()));
        }
        List<ImportBatch.Item> items = new ArrayList<>();
        long bytes = 0;
        for (; size > 0 && Importer.hasCapacity(items, bytes); size--) {
            ImportBatch.Item item = read(in);
            bytes += item.event().payload().length + item.event().metadata().length;
            items.add(item);
        }
        return items;
    }

    /** Puts back all lines that were taken. */
    void rewind() {
        in = null;
        size = added;
    }

    private static ImportBatch.Item read(DataInputStream in) throws IOException {
        EventFile.Location location = new EventFile.Location(in.readUTF(), in.readLong());
        String stream = in.readUTF();
        String name = in.readUTF();
        UUID id = readUuid(in);
        UUID key = readUuid(in);
        String timestamp = in.readUTF();
        return new ImportBatch.Item(
                location,
                new EventLine(
                        stream,
                        StreamId.of(stream),
                        name,
                        id,
                        key,
                        timestamp.isEmpty() ? null : Long.valueOf(timestamp),
                        /* payload= */ in.readNBytes(in.readInt()),
                        /* metadata= */ in.readNBytes(in.readInt()),
                        /* streamVersion= */ in.readLong(),
                        /* partitionId= */ in.readInt(),
                        /* partitionSequence= */ in.readLong(),
                        /* afterEventId= */ readUuid(in)),
                /* isAdjusted= */ false,
                /* fraction= */ 0,
                /* hasDerivedId= */ in.readBoolean());
    }

    private static @Nullable UUID readUuid(DataInputStream in) throws IOException {
        String text = in.readUTF();
        return text.isEmpty() ? null : UUID.fromString(text);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
