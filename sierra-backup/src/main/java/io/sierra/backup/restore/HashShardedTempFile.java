package io.sierra.backup.restore;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A temporary file that groups records by hash, so that reading a shard skips all other shards. */
final class HashShardedTempFile implements Closeable {
    /** The size of the write buffers of all shards together. */
    private static final int BUFFER_BYTES = 1 << 20;

    private static final int MIN_CHUNK_BYTES = 4 << 10;

    interface ChunkReader {
        /** Receives one or more whole records. */
        void read(ByteBuffer records) throws IOException;
    }

    private record Chunk(long offset, int length) {}

    private record Shard(List<Chunk> written, ByteArrayOutputStream buffer) {}

    private final Device device;
    private final String path;
    private final DeviceFile file;
    private final List<Shard> shards;
    private long size;

    HashShardedTempFile(Device device, String path, int shardCount) throws IOException {
        this.device = device;
        this.path = path;
        this.file = device.create(path);
        this.shards =
                Stream.generate(() -> new Shard(new ArrayList<>(), new ByteArrayOutputStream()))
                        .limit(shardCount)
                        .toList();
    }

    int shardCount() {
        return shards.size();
    }

    void add(int hash, byte[] bytes, int offset, int length) throws IOException {
        // The multiplication spreads similar names over any number of shards.
        Shard shard = shards.get(((hash * 0x9E3779B9) >>> 8) % shards.size());
        shard.buffer.write(bytes, offset, length);
        if (shard.buffer.size() >= Math.max(MIN_CHUNK_BYTES, BUFFER_BYTES / shards.size())) {
            file.write(ByteBuffer.wrap(shard.buffer.toByteArray()), size);
            shard.written.add(new Chunk(size, shard.buffer.size()));
            size += shard.buffer.size();
            shard.buffer.reset();
        }
    }

    /** Reads the records of a shard in the order in which they were added. */
    void read(int shard, ChunkReader reader) throws IOException {
        for (Chunk chunk : shards.get(shard).written) {
            reader.read(readFully(file, chunk.offset, chunk.length));
        }
        reader.read(ByteBuffer.wrap(shards.get(shard).buffer.toByteArray()));
    }

    static ByteBuffer readFully(DeviceFile file, long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        if (file.read(bytes, offset) < length) {
            throw new IOException(file.name() + " was truncated during the restore");
        }
        return bytes.flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
        device.delete(path);
    }
}
