package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.monitoring.FeedConsumerRegistry.MemberKey;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The token of {@code EFEED GROUP}, which acknowledges a page. Its text is the unpadded, URL-safe
 * Base64 encoding of:
 *
 * <pre>
 * u8    version (0x41, unlike that of any resume token)
 * u32   scope
 * u128  member id
 * u64   group generation
 * u64   cursor
 * u16 0, u64 ~incarnation, u31 retry window, u1 retry turn
 * for each partition of the member:
 *   u16 id, u64 ~parking digest, u32 event hash; absent if digest and hash are 0
 *   u16 id, u64 next sequence, u32 parking epoch
 * for each failed stream with progress that may not be stored:
 *   u16 partition id, u64 ~ticket, u32 high half of the next version
 *   u16 partition id, u64 ~next sequence, u32 low half of the next version
 * u32   CRC32C of the preceding bytes
 * </pre>
 *
 * Tokens of release 0.4.0 have no complemented entries, and tokens before 0.7.0 no failed streams.
 *
 * @param scope identifies the group, the consumer and the filter; see {@link #scopeOf}
 * @param member the membership that delivered the page
 * @param cursor the number of events that this member has delivered, including the page
 * @param checkpoints the positions after the page, for a member that replaces this member
 */
public record GroupAckToken(
        int scope,
        UUID member,
        long generation,
        long cursor,
        long incarnation,
        List<Checkpoint> checkpoints,
        List<StreamCursor> streams,
        Pace pace)
        implements PollingGroupMember.Acknowledgement {
    private static final byte VERSION = 0x41;
    private static final int HEADER_BYTES = 1 + Integer.BYTES + 4 * Long.BYTES;
    private static final int CHECKPOINT_BYTES = Character.BYTES + Long.BYTES + Integer.BYTES;
    private static final String MALFORMED = "is truncated, altered or not from EFEED GROUP";
    private static final List<State> DELIVERY_ORDER =
            List.of(State.HELD, State.RELEASED, State.RESUMING, State.RETRYING, State.DELAYED);

    /** A position, the low bits of its parking epoch, and what a late acknowledgement needs. */
    public record Checkpoint(int partitionId, long next, int round, long parking, int hash) {}

    /**
     * How a successor continues the retries if the page succeeds; a window of 0 if none are due.
     */
    record Pace(int window, boolean isRetryTurn) {}

    /**
     * The progress of the failed stream that has a {@linkplain FailedStream#failureHash ticket}.
     */
    record StreamCursor(int partitionId, long ticket, long next, long version) {
        static StreamCursor of(StreamRetryProgress progress) {
            return new StreamCursor(
                    progress.partitionId(),
                    FailedStream.failureHash(progress.stream(), progress.epoch()),
                    progress.next(),
                    progress.version());
        }
    }

    @Override
    public List<StreamRetryProgress> retryProgress(ConsumerGroup group, long nowMillis) {
        Map<Integer, Map<Long, StreamCursor>> byPartition = new HashMap<>();
        streams.forEach(each ->
                byPartition
                        .computeIfAbsent(each.partitionId(), _ -> new HashMap<>())
                        .put(each.ticket(), each));
        byPartition.keySet().removeIf(id -> id >= group.partitions().size());
        List<StreamRetryProgress> found = new ArrayList<>();
        byPartition.forEach((id, tickets) -> {
            FailedStreams failed = group.partitions().get(id).failedStreams();
            // A page's streams are among the first due streams, unless the token is outdated.
            for (State state : DELIVERY_ORDER) {
                takeMatches(failed.dueStreams(state, nowMillis), tickets, found);
            }
            takeMatches(failed.all().stream(), tickets, found);
        });
        return found;
    }

    /** Adds the progress of the streams that have one of the tickets, and removes these tickets. */
    private static void takeMatches(
            Stream<FailedStream> candidates,
            Map<Long, StreamCursor> tickets,
            List<StreamRetryProgress> found) {
        Iterator<FailedStream> rest = candidates.iterator();
        while (!tickets.isEmpty() && rest.hasNext()) {
            FailedStream stream = rest.next();
            StreamCursor known =
                    tickets.remove(FailedStream.failureHash(stream.id(), stream.epoch()));
            if (known != null) {
                found.add(
                        StreamRetryProgress.of(
                                known.partitionId(), stream, known.next(), known.version()));
            }
        }
    }

    public static int scopeOf(MemberKey key, int filterHash) {
        byte[] text = (filterHash + "\n" + key.consumer() + "\n" + key.group()).getBytes(UTF_8);
        return checksumOf(text, text.length);
    }

    @Override
    public Map<Integer, Long> validCheckpoints(ConsumerGroup group) {
        Map<Integer, Long> positions = new HashMap<>();
        for (Checkpoint checkpoint : checkpoints) {
            int id = checkpoint.partitionId();
            if (generation == group.generation()
                    && id < group.partitions().size()
                    && checkpoint.round() == (int) group.partitions().get(id).failures().epoch()) {
                positions.put(id, checkpoint.next());
            }
        }
        return positions;
    }

    @Override
    public List<PartitionAck> verifiedPartitionAcks(Node node, Predicate<PartitionAck> isUseful) {
        List<PartitionAck> receipts = new ArrayList<>();
        EventReader reader = node.reader().withoutRetries();
        for (Checkpoint each : checkpoints) {
            int id = each.partitionId();
            PartitionAck receipt = new PartitionAck(id, each.next(), each.parking());
            if (id >= node.partitioning().partitionCount()
                    || !isUseful.test(receipt)
                    || (each.next() > reader.watermark(id) && node.awaitLatestEnd(id) != null)) {
                continue;
            }
            try {
                if (!isInLog(each, reader)) {
                    return List.of();
                }
                receipts.add(receipt);
            } catch (IOException _) {
                // An unreadable partition keeps its checkpoint, and must not stall the others.
            }
        }
        return receipts;
    }

    private static boolean isInLog(Checkpoint checkpoint, EventReader reader) throws IOException {
        if (checkpoint.next() > reader.watermark(checkpoint.partitionId())) {
            return false;
        }
        int actual =
                FeedEventHeader.hashBefore(reader, checkpoint.partitionId(), checkpoint.next());
        return actual == checkpoint.hash()
                || actual == EventHash.UNKNOWN
                || checkpoint.hash() == EventHash.UNKNOWN;
    }

    public String encode() {
        ByteBuffer out =
                ByteBuffer.allocate(
                        HEADER_BYTES
                                + CHECKPOINT_BYTES * (2 * (checkpoints.size() + streams.size()) + 1)
                                + Integer.BYTES);
        out.put(VERSION).putInt(scope);
        out.putLong(member.getMostSignificantBits()).putLong(member.getLeastSignificantBits());
        out.putLong(generation).putLong(cursor);
        out.putChar((char) 0)
                .putLong(~incarnation)
                .putInt(pace.window() << 1 | (pace.isRetryTurn() ? 1 : 0));
        for (Checkpoint each : checkpoints) {
            if (each.parking() != 0 || each.hash() != EventHash.UNKNOWN) {
                out.putChar((char) each.partitionId()).putLong(~each.parking()).putInt(each.hash());
            }
            out.putChar((char) each.partitionId()).putLong(each.next()).putInt(each.round());
        }
        for (StreamCursor each : streams) {
            out.putChar((char) each.partitionId())
                    .putLong(~each.ticket())
                    .putInt((int) (each.version() >> Integer.SIZE));
            out.putChar((char) each.partitionId())
                    .putLong(~each.next())
                    .putInt((int) each.version());
        }
        out.putInt(checksumOf(out.array(), out.position()));
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /**
     * Parses the ASCII text of a token.
     *
     * @throws IllegalArgumentException with a message that completes "the token …"
     */
    public static GroupAckToken decode(byte[] text) {
        ByteBuffer in;
        try {
            in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(MALFORMED, e);
        }
        int length = in.limit() - Integer.BYTES;
        if (length < HEADER_BYTES
                || (length - HEADER_BYTES) % CHECKPOINT_BYTES != 0
                || in.getInt(length) != checksumOf(in.array(), length)
                || in.get() != VERSION) {
            throw new IllegalArgumentException(MALFORMED);
        }
        int scope = in.getInt();
        UUID member = new UUID(in.getLong(), in.getLong());
        long generation = in.getLong();
        long cursor = in.getLong();
        List<Checkpoint> checkpoints = new ArrayList<>();
        List<StreamCursor> streams = new ArrayList<>();
        long incarnation = 0;
        int pace = 0;
        long parking = 0;
        int hash = EventHash.UNKNOWN;
        while (in.position() < length) {
            int id = in.getChar();
            long value = in.getLong();
            int detail = in.getInt();
            if (value >= 0) {
                checkpoints.add(new Checkpoint(id, value, detail, parking, hash));
                parking = 0;
                hash = EventHash.UNKNOWN;
            } else if (in.position() == HEADER_BYTES + CHECKPOINT_BYTES) {
                incarnation = ~value;
                pace = detail;
            } else if (in.position() < length && in.getLong(in.position() + Character.BYTES) < 0) {
                streams.add(
                        new StreamCursor(
                                in.getChar(),
                                ~value,
                                ~in.getLong(),
                                (long) detail << Integer.SIZE
                                        | Integer.toUnsignedLong(in.getInt())));
            } else {
                parking = ~value;
                hash = detail;
            }
        }
        return new GroupAckToken(
                scope,
                member,
                generation,
                cursor,
                incarnation,
                checkpoints,
                streams,
                new Pace(pace >>> 1, (pace & 1) != 0));
    }

    private static int checksumOf(byte[] bytes, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }
}
