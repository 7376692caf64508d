package io.sierra.tools.imports;

import io.sierra.protocol.id.StreamId;
import io.sierra.tools.format.EventLine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A queue of parsed lines in a temporary file. All lines must be added before any is taken. */
final class DiskBackedQueue implements AutoCloseable {
    private @Nullable TempFile file;
    private @Nullable DataOutputStream out;
    private @Nullable DataInputStream in;
    private long size;

    void add(ImportBatch.Item item) throws IOException {
        try {
            write(item, output());
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
        size++;
    }

    /** Creates the file for the first item, because most imports queue nothing. */
    private DataOutputStream output() throws IOException {
        if (out == null) {
            file = new TempFile();
            out = new DataOutputStream(new BufferedOutputStream(file.output()));
        }
        return out;
    }

    private static void write(ImportBatch.Item item, DataOutputStream out) throws IOException {
        EventLine event = item.event();
        Long timestamp = event.timestampMillis();
        out.writeUTF(item.location().label());
        out.writeLong(item.location().lineNumber());
        out.writeUTF(event.stream());
        out.writeUTF(event.name());
        writeOptional(out, event.eventId());
        writeOptional(out, event.partitionKey());
        writeOptional(out, timestamp);
        writeBytes(out, event.payload());
        writeBytes(out, event.metadata());
        out.writeLong(event.streamVersion());
        out.writeInt(event.partitionId());
        out.writeLong(event.partitionSequence());
        writeOptional(out, event.afterEventId());
        out.writeBoolean(item.hasDerivedId());
    }

    long size() {
        return size;
    }

    private static void writeOptional(DataOutputStream out, @Nullable Object value)
            throws IOException {
        out.writeUTF(value == null ? "" : value.toString());
    }

    private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Removes and returns the next batch of lines, which is empty at the end. */
    List<ImportBatch.Item> takeBatch() throws IOException {
        if (size == 0) {
            return List.of();
        }
        if (in == null) {
            output().flush();
            in = new DataInputStream(new BufferedInputStream(Objects.requireNonNull(file).input()));
        }
        List<ImportBatch.Item> items = new ArrayList<>();
        long bytes = 0;
        for (; size > 0 && BatchLimits.hasCapacity(items, bytes); size--) {
            ImportBatch.Item item = read(in);
            bytes += item.event().payload().length + item.event().metadata().length;
            items.add(item);
        }
        return items;
    }

    private static ImportBatch.Item read(DataInputStream in) throws IOException {
        ImportFileReader.Location location =
                new ImportFileReader.Location(in.readUTF(), in.readLong());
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
                /* hasDerivedId= */ in.readBoolean());
    }

    private static @Nullable UUID readUuid(DataInputStream in) throws IOException {
        String text = in.readUTF();
        return text.isEmpty() ? null : UUID.fromString(text);
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
