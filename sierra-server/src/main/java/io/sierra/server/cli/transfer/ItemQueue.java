package io.sierra.server.cli.transfer;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Keeps parsed lines in a temporary file. All lines are added before the first is taken. */
final class ItemQueue implements AutoCloseable {
    private final TempFile file = new TempFile();
    private final DataOutputStream out =
            new DataOutputStream(new BufferedOutputStream(file.output()));
    private @Nullable DataInputStream in;
    private long size;

    ItemQueue() throws IOException {}

    void add(Batch.Item item) throws IOException {
        EventLine event = item.event();
        Long timestamp = event.timestampMillis();
        out.writeUTF(item.place().file());
        out.writeLong(item.place().lineNumber());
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
        size++;
    }

    private void writeOptional(@Nullable Object value) throws IOException {
        out.writeUTF(value == null ? "" : value.toString());
    }

    private void writeBytes(byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Takes enough lines for a batch; none at the end. */
    List<Batch.Item> takeBatch() throws IOException {
        if (in == null) {
            out.flush();
            in = new DataInputStream(new BufferedInputStream(file.input()));
        }
        List<Batch.Item> items = new ArrayList<>();
        long bytes = 0;
        for (; size > 0 && Importer.hasRoom(items, bytes); size--) {
            Batch.Item item = read(in);
            bytes += item.event().payload().length + item.event().metadata().length;
            items.add(item);
        }
        return items;
    }

    private static Batch.Item read(DataInputStream in) throws IOException {
        EventFile.Place place = new EventFile.Place(in.readUTF(), in.readLong());
        String stream = in.readUTF();
        String name = in.readUTF();
        String id = in.readUTF();
        String key = in.readUTF();
        String timestamp = in.readUTF();
        return new Batch.Item(
                place,
                new EventLine(
                        stream,
                        name,
                        id.isEmpty() ? null : UUID.fromString(id),
                        key.isEmpty() ? null : UUID.fromString(key),
                        timestamp.isEmpty() ? null : Long.valueOf(timestamp),
                        /* payload= */ in.readNBytes(in.readInt()),
                        /* metadata= */ in.readNBytes(in.readInt()),
                        /* streamVersion= */ in.readLong(),
                        /* partitionId= */ in.readInt(),
                        /* partitionSequence= */ in.readLong()));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
