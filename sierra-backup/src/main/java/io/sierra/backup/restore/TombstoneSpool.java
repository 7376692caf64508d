package io.sierra.backup.restore;

import io.sierra.backup.DeltaRecordCodec;
import io.sierra.backup.RestoredStreamId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file in which a restore collects the tombstones (deletion records) that it finds in
 * later backups, and the kinds of stream snapshot found there. The file is divided into shards, so
 * that readers load only one at a time. All records of a stream are in the same shard.
 */
public final class TombstoneSpool implements Closeable {
    static final String PATH = "later-tombstones";
    private static final int HEADER_BYTES = 3 * Integer.BYTES + Long.BYTES;
    private static final int BLOCK_BYTES = 64 << 10;

    /** Takes the place of the sequence in the record of a snapshot. */
    private static final long SNAPSHOT = -1;

    /**
     * A tombstone with its stream's key, which a prefix does not use.
     *
     * @param erasure includes the trimmed events that an erasure requested
     * @param covered also includes the lost events that an erasure requested
     * @param isStartKnown false for an erasure of an older release, which may have requested more
     */
    record SpooledTombstone(
            long sequence,
            Tombstone erasure,
            Tombstone covered,
            PartitionKey key,
            TrimTombstoneMetadata details,
            boolean isStartKnown) {
        /** Takes the place of the sequence in an erasure from another history. */
        static final long FOREIGN = Long.MAX_VALUE - 1;

        boolean isOpenEnded() {
            return covered.lastVersion() == Long.MAX_VALUE;
        }

        RestoredStreamId stream() {
            return new RestoredStreamId(erasure.partitionId(), erasure.streamId(), key);
        }
    }

    /** A kind of snapshot that a stream has. */
    record Snapshot(RestoredStreamId stream, String kind) {}

    /** Adjacent records, without the tombstones from the given sequence of a partition on. */
    private record Block(long offset, int length, Map<Integer, Long> replacedFrom) {
        Block truncated(int partitionId, long sequence) {
            Map<Integer, Long> limits = new HashMap<>(replacedFrom);
            limits.merge(partitionId, sequence, Math::min);
            return new Block(offset, length, limits);
        }
    }

    /** The records of a segment or a backup, which readers see only after {@link #accept}. */
    static final class Selection {
        private final List<Block> blocks = new ArrayList<>();
        private final Map<Integer, Long> lastSequences = new HashMap<>();

        boolean isEmpty() {
            return blocks.isEmpty();
        }

        boolean hasTombstones() {
            return lastSequences.values().stream().anyMatch(sequence -> sequence != SNAPSHOT);
        }

        void addAll(Selection later) {
            blocks.addAll(later.blocks);
            later.lastSequences.forEach((id, last) -> lastSequences.merge(id, last, Math::max));
        }

        /** Discards a partition's tombstones from a sequence on. */
        void truncate(int partitionId, long sequence) {
            if (lastSequences.getOrDefault(partitionId, SNAPSHOT) >= sequence) {
                lastSequences.put(partitionId, sequence - 1);
                blocks.replaceAll(block -> block.truncated(partitionId, sequence));
            }
        }

        private void add(long offset, int length) {
            Block last = isEmpty() ? null : blocks.getLast();
            int joined =
                    last != null
                                    && last.offset + last.length == offset
                                    && last.length < BLOCK_BYTES
                                    && last.replacedFrom.isEmpty()
                            ? blocks.removeLast().length
                            : 0;
            blocks.add(new Block(offset - joined, joined + length, Map.of()));
        }
    }

    private final Device device;
    private final int shardRecords;
    private final Set<Block> accepted = new LinkedHashSet<>();
    private final Set<Block> visited = new HashSet<>();

    /** The accepted blocks that {@link #sharded} lacks. */
    private final Queue<Block> unsharded = new ArrayDeque<>();

    private @Nullable DeviceFile file;
    private @Nullable HashShardedTempFile sharded;
    private long size;
    private long records;
    private long erasures;

    public TombstoneSpool(Device device, int shardRecords) {
        this.device = device;
        this.shardRecords = shardRecords;
    }

    void add(Selection selection, long sequence, Tombstone erasure, byte[] payload)
            throws IOException {
        erasures += erasure.expiry() == null ? 1 : 0;
        ByteBuffer body = ByteBuffer.allocate(Long.BYTES + payload.length);
        body.putLong(TimeUnit.NANOSECONDS.toMillis(erasure.timeNanos())).put(payload);
        append(selection, erasure.streamId(), erasure.partitionId(), sequence, body.array());
    }

    void add(Selection selection, Snapshot snapshot) throws IOException {
        RestoredStreamId stream = snapshot.stream;
        byte[] id = stream.id().utf8();
        byte[] kind = snapshot.kind.getBytes(StandardCharsets.UTF_8);
        ByteBuffer body = ByteBuffer.allocate(2 * Long.BYTES + 1 + id.length + kind.length);
        body.putLong(stream.key().toUuid().getMostSignificantBits());
        body.putLong(stream.key().toUuid().getLeastSignificantBits());
        body.put((byte) id.length).put(id).put(kind);
        append(selection, stream.id(), stream.partitionId(), SNAPSHOT, body.array());
    }

    private void append(
            Selection selection, StreamId stream, int partitionId, long sequence, byte[] body)
            throws IOException {
        if (file == null) {
            file = device.create(PATH);
        }
        ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + body.length);
        record.putInt(Arrays.hashCode(stream.utf8())).putInt(partitionId).putLong(sequence);
        file.write(record.putInt(body.length).put(body).flip(), size);
        selection.add(size, record.capacity());
        selection.lastSequences.merge(partitionId, sequence, Math::max);
        size += record.capacity();
        records++;
    }

    void accept(Selection selection) {
        for (Block block : selection.blocks) {
            if (accepted.add(block)) {
                unsharded.add(block);
            }
        }
    }

    interface TombstoneVisitor {
        void visit(SpooledTombstone tombstone) throws IOException;
    }

    /** Reads the tombstones of a selection, except for those that an earlier call has read. */
    void readOnce(Selection selection, TombstoneVisitor visitor) throws IOException {
        for (Block block : selection.blocks.stream().filter(visited::add).toList()) {
            ByteBuffer in =
                    HashShardedTempFile.readFully(
                            Objects.requireNonNull(file), block.offset, block.length);
            while (in.hasRemaining()) {
                int partitionId = in.position(in.position() + Integer.BYTES).getInt();
                long sequence = in.getLong();
                byte[] body = DeltaRecordCodec.readBytes(in, in.getInt());
                if (sequence != SNAPSHOT) {
                    visitor.visit(tombstone(partitionId, sequence, body));
                }
            }
        }
    }

    int shards() {
        return Math.toIntExact(Math.ceilDiv(records, shardRecords));
    }

    /** Returns the number of shards for a reader that keeps only erasures. */
    int erasureShards() {
        return Math.toIntExact(Math.ceilDiv(erasures, shardRecords));
    }

    /** Reads a shard in the order of acceptance. Several backups may contain the same record. */
    void read(
            int shard,
            int shards,
            Consumer<SpooledTombstone> tombstones,
            Consumer<Snapshot> snapshots)
            throws IOException {
        shardedInto(shards)
                .read(
                        shard,
                        in -> {
                            while (in.hasRemaining()) {
                                int partitionId = in.getInt();
                                long sequence = in.getLong();
                                byte[] body = DeltaRecordCodec.readBytes(in, in.getInt());
                                if (sequence == SNAPSHOT) {
                                    snapshots.accept(snapshot(partitionId, ByteBuffer.wrap(body)));
                                } else {
                                    tombstones.accept(tombstone(partitionId, sequence, body));
                                }
                            }
                        });
    }

    private HashShardedTempFile shardedInto(int shards) throws IOException {
        if (sharded == null || sharded.shardCount() != shards) {
            deleteShards();
            sharded = new HashShardedTempFile(device, PATH + "-by-shard", shards);
            unsharded.clear();
            unsharded.addAll(accepted);
        }
        while (!unsharded.isEmpty()) {
            distribute(unsharded.remove(), sharded);
        }
        return sharded;
    }

    /** Copies the valid records of a block, without their hashes. */
    private void distribute(Block block, HashShardedTempFile target) throws IOException {
        ByteBuffer in =
                HashShardedTempFile.readFully(
                        Objects.requireNonNull(file), block.offset, block.length);
        while (in.hasRemaining()) {
            int hash = in.getInt();
            int start = in.position();
            long end = block.replacedFrom.getOrDefault(in.getInt(), Long.MAX_VALUE);
            long sequence = in.getLong();
            int bodyBytes = in.getInt();
            in.position(in.position() + bodyBytes);
            if (sequence == SNAPSHOT || sequence < end) {
                target.add(hash, in.array(), start, in.position() - start);
            }
        }
    }

    private void deleteShards() throws IOException {
        HashShardedTempFile old = sharded;
        sharded = null;
        if (old != null) {
            old.close();
        }
    }

    private static Snapshot snapshot(int partitionId, ByteBuffer in) {
        PartitionKey key = new PartitionKey(in.getLong(), in.getLong());
        StreamId id = StreamId.ofUtf8(DeltaRecordCodec.readBytes(in, Byte.toUnsignedInt(in.get())));
        String kind = StandardCharsets.UTF_8.decode(in).toString();
        return new Snapshot(new RestoredStreamId(partitionId, id, key), kind);
    }

    private static SpooledTombstone tombstone(int partitionId, long sequence, byte[] body)
            throws IOException {
        long nanos = TimeUnit.MILLISECONDS.toNanos(ByteBuffer.wrap(body).getLong());
        byte[] payload = Arrays.copyOfRange(body, Long.BYTES, body.length);
        Tombstone erasure =
                Objects.requireNonNull(Tombstone.parse(partitionId, 0, 0, nanos, payload));
        Tombstone covered =
                erasure.expiry() == null
                        ? TombstonePayload.extendToLostEvents(erasure, payload)
                        : erasure;
        boolean isPrefix = erasure.expiry() instanceof Expiry.Prefix;
        PartitionKey key =
                isPrefix
                        ? Tombstone.partitionKeyOf(partitionId)
                        : Tombstone.parsePartitionKey(payload);
        long from = erasure.expiry() == null ? TombstonePayload.parseFromVersion(payload) : -1;
        return new SpooledTombstone(
                sequence,
                TombstonePayload.extendToRequestedRange(erasure, payload),
                covered,
                key,
                TrimTombstoneMetadata.parse(payload),
                from >= 0 || covered.lastVersion() == Long.MAX_VALUE);
    }

    @Override
    public void close() throws IOException {
        try (Closeable _ = this::deleteShards) {
            if (file != null) {
                file.close();
                file = null;
                device.delete(PATH);
            }
        }
    }
}
