package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.ReplicationMessage.Ack;
import io.sierra.cluster.partition.ReplicationMessage.Append;
import io.sierra.cluster.partition.ReplicationMessage.Campaign;
import io.sierra.cluster.partition.ReplicationMessage.Fetch;
import io.sierra.cluster.partition.ReplicationMessage.Fetched;
import io.sierra.cluster.partition.ReplicationMessage.Prepare;
import io.sierra.cluster.partition.ReplicationMessage.Probe;
import io.sierra.cluster.partition.ReplicationMessage.ProbeOk;
import io.sierra.cluster.partition.ReplicationMessage.Promise;
import io.sierra.cluster.partition.ReplicationMessage.Round;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the messages of the replication protocol, in little-endian order. Each starts
 * with its type, the partition id, the incarnations of the sender and the receiver, and the term.
 */
final class MessageCodec {
    private static final int POINT_LENGTH = 2 * Long.BYTES;
    private static final int ROUND_LENGTH = 2 * Long.BYTES;

    /** Length of the header: type, partition id, sender and receiver incarnations, and term. */
    private static final int HEAD_LENGTH = 1 + Integer.BYTES + 3 * Long.BYTES;

    private MessageCodec() {}

    /** A message with its addressing. The sending node is known from the connection. */
    record Envelope(
            int partitionId,
            long fromIncarnation,
            long toIncarnation,
            ReplicationMessage message) {}

    static ByteBuffer buffer(int capacity) {
        return ByteBuffer.allocate(capacity).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the number of bytes that {@link #write} needs for a message. */
    static int lengthOf(Envelope envelope) {
        return HEAD_LENGTH + lengthOf(envelope.message);
    }

    /** Appends a message to a buffer that {@link #buffer} created. */
    static void write(Envelope envelope, ByteBuffer bytes) {
        ReplicationMessage message = envelope.message;
        bytes.put(kindOf(message))
                .putInt(envelope.partitionId)
                .putLong(envelope.fromIncarnation)
                .putLong(envelope.toIncarnation)
                .putLong(message.term());
        switch (message) {
            case Probe probe -> put(bytes, probe.handOver());
            case ProbeOk answer -> {
                put(bytes.putLong(answer.promised()), answer.end());
                put(bytes, answer.leaderAlive());
            }
            case Prepare _, Campaign _ -> {}
            case Promise promise -> put(bytes.putLong(promise.promised()), promise.end());
            case Fetch fetch -> bytes.putLong(fetch.from());
            case Fetched fetched -> {
                put(bytes, fetched.previous());
                put(bytes, fetched.last());
                put(bytes, fetched.entries());
            }
            case Append append -> {
                put(bytes, append.round());
                put(bytes, append.previous());
                put(bytes.putLong(append.watermark()), append.entries());
            }
            case Ack ack -> {
                put(bytes, ack.round());
                put(bytes.putLong(ack.promised()), ack.ok());
                bytes.putLong(ack.match()).putLong(ack.last());
            }
        }
    }

    /**
     * Encodes a message with entries like {@link #write}, without copying the entries.
     *
     * @param frames opens the frame of an entry, or returns null
     * @return null if a frame cannot be opened
     */
    static @Nullable StreamedMessage stream(
            Envelope envelope, Function<EncodedEntry, @Nullable List<StoredBytes>> frames) {
        List<ReplicaLog.Entry> entries =
                envelope.message instanceof Append append
                        ? append.entries()
                        : ((Fetched) envelope.message).entries();
        Envelope empty =
                new Envelope(
                        envelope.partitionId,
                        envelope.fromIncarnation,
                        envelope.toIncarnation,
                        withoutEntries(envelope.message));
        ByteBuffer head = buffer(lengthOf(empty));
        write(empty, head);
        head.putInt(
                head.capacity() - Integer.BYTES, entries.size()); // the entries are the last field
        List<StoredBytes> parts = new ArrayList<>(List.of(StoredBytes.of(head.array())));
        for (ReplicaLog.Entry entry : entries) {
            List<StoredBytes> frame = frames.apply(((ReplicatedEntry) entry).encoded());
            if (frame == null) {
                parts.forEach(StoredBytes::close);
                return null;
            }
            parts.add(
                    StoredBytes.of(
                            buffer(Integer.BYTES).putInt(StreamedMessage.lengthOf(frame)).array()));
            parts.addAll(frame);
        }
        return StreamedMessage.of(parts);
    }

    private static ReplicationMessage withoutEntries(ReplicationMessage message) {
        return switch (message) {
            case Append it ->
                    new Append(it.term(), it.round(), it.previous(), List.of(), it.watermark());
            case Fetched it -> new Fetched(it.term(), it.previous(), List.of(), it.last());
            default -> message;
        };
    }

    private static byte kindOf(ReplicationMessage message) {
        return switch (message) {
            case Probe _ -> MessageKinds.PROBE;
            case ProbeOk _ -> MessageKinds.PROBE_OK;
            case Prepare _ -> MessageKinds.PREPARE;
            case Promise _ -> MessageKinds.PROMISE;
            case Fetch _ -> MessageKinds.FETCH;
            case Fetched _ -> MessageKinds.FETCHED;
            case Append _ -> MessageKinds.REPLICATE;
            case Ack _ -> MessageKinds.ACK;
            case Campaign _ -> MessageKinds.CAMPAIGN;
        };
    }

    private static int lengthOf(ReplicationMessage message) {
        return switch (message) {
            case Probe _ -> 1;
            case ProbeOk _ -> Long.BYTES + POINT_LENGTH + 1;
            case Prepare _, Campaign _ -> 0;
            case Promise _ -> Long.BYTES + POINT_LENGTH;
            case Fetch _ -> Long.BYTES;
            case Fetched fetched -> POINT_LENGTH + 1 + lengthOf(fetched.entries());
            case Append append ->
                    ROUND_LENGTH + POINT_LENGTH + Long.BYTES + lengthOf(append.entries());
            case Ack _ -> ROUND_LENGTH + 3 * Long.BYTES + 1;
        };
    }

    private static int lengthOf(List<ReplicaLog.Entry> entries) {
        int length = Integer.BYTES;
        for (ReplicaLog.Entry entry : entries) {
            length += Integer.BYTES + entry.lengthBytes();
        }
        return length;
    }

    private static void put(ByteBuffer bytes, boolean flag) {
        bytes.put((byte) (flag ? 1 : 0));
    }

    private static void put(ByteBuffer bytes, TermIndex point) {
        bytes.putLong(point.term()).putLong(point.index());
    }

    private static void put(ByteBuffer bytes, Round round) {
        bytes.putLong(round.number()).putLong(round.sentAtMillis());
    }

    private static void put(ByteBuffer bytes, List<ReplicaLog.Entry> entries) {
        bytes.putInt(entries.size());
        for (ReplicaLog.Entry entry : entries) {
            byte[] frame = ((ReplicatedEntry) entry).encoded().frame();
            bytes.putInt(frame.length).put(frame);
        }
    }

    /**
     * Decodes the next message, whose large entries are views of the source. Throws a {@link
     * RuntimeException} if the message is malformed.
     */
    static Envelope read(ByteBuffer source) {
        ByteBuffer bytes = source.order(ByteOrder.LITTLE_ENDIAN);
        byte kind = bytes.get();
        int partitionId = bytes.getInt();
        long fromIncarnation = bytes.getLong();
        long toIncarnation = bytes.getLong();
        return new Envelope(
                partitionId, fromIncarnation, toIncarnation, message(kind, bytes.getLong(), bytes));
    }

    private static ReplicationMessage message(byte kind, long term, ByteBuffer bytes) {
        return switch (kind) {
            case MessageKinds.PROBE -> new Probe(term, flag(bytes));
            case MessageKinds.PROBE_OK ->
                    new ProbeOk(term, bytes.getLong(), point(bytes), flag(bytes));
            case MessageKinds.PREPARE -> new Prepare(term);
            case MessageKinds.PROMISE -> new Promise(term, bytes.getLong(), point(bytes));
            case MessageKinds.FETCH -> new Fetch(term, bytes.getLong());
            case MessageKinds.FETCHED -> {
                TermIndex previous = point(bytes);
                boolean isLast = flag(bytes);
                yield new Fetched(term, previous, entries(bytes), isLast);
            }
            case MessageKinds.REPLICATE -> {
                Round round = round(bytes);
                TermIndex previous = point(bytes);
                long watermark = bytes.getLong();
                yield new Append(term, round, previous, entries(bytes), watermark);
            }
            case MessageKinds.ACK ->
                    new Ack(
                            term,
                            round(bytes),
                            bytes.getLong(),
                            flag(bytes),
                            bytes.getLong(),
                            bytes.getLong());
            case MessageKinds.CAMPAIGN -> new Campaign(term);
            default ->
                    throw new IllegalArgumentException("unknown replication message type: " + kind);
        };
    }

    private static boolean flag(ByteBuffer bytes) {
        return bytes.get() != 0;
    }

    private static TermIndex point(ByteBuffer bytes) {
        return new TermIndex(bytes.getLong(), bytes.getLong());
    }

    private static Round round(ByteBuffer bytes) {
        return new Round(bytes.getLong(), bytes.getLong());
    }

    private static List<ReplicaLog.Entry> entries(ByteBuffer bytes) {
        int count = bytes.getInt();
        List<ReplicaLog.Entry> entries = new ArrayList<>(Math.min(count, bytes.remaining()));
        for (int i = 0; i < count; i++) {
            entries.add(new ReplicatedEntry(entry(bytes.getInt(), bytes)));
        }
        return entries;
    }

    private static EncodedEntry entry(int lengthBytes, ByteBuffer bytes) {
        int start = bytes.position();
        bytes.position(start + lengthBytes);
        return lengthBytes > EncodedEntry.LARGE_BYTES
                ? EncodedEntry.viewOf(bytes.slice(start, lengthBytes))
                : EncodedEntry.copyOf(bytes, start);
    }
}
