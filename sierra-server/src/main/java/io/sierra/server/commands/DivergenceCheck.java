package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.resp.DivergenceErrors;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the consumers that have read events which a restore has discarded: those that start inside
 * a jump, or beyond the end of a restored partition or one of its streams. The leader confirms such
 * an end first, because this node may lag.
 */
record DivergenceCheck(Node node, StalenessGuard guard) {
    /** Returns true if a position needs {@link #errorOf}. Never blocks. */
    boolean isInDoubt(ConsumerPosition position) {
        int id = position.partitionId();
        if (!node.partitioning().hasPartition(id)) {
            return false; // the command rejects the partition
        }
        Failure failure = node.failureOf(id);
        if (failure != null) {
            return failure instanceof Failure.PartitionLoading; // a subscription would wait
        }
        long watermark = node.reader().watermark(id);
        SequenceJumps jumps = node.reader().cachedJumps(id);
        StreamStart stream = position.stream();
        if (jumps == null) {
            return true;
        }
        if (jumps.isEmpty()) { // a node that lags may not know the jump yet
            return !StalenessGuard.NONE.equals(guard) && mayPrecedeJump(position, watermark);
        }
        return stream == null
                ? jumps.findDivergingJump(position.next(), watermark) != null
                : position.next() > cachedEndOf(stream, watermark);
    }

    private boolean mayPrecedeJump(ConsumerPosition position, long watermark) {
        StreamStart stream = position.stream();
        if (stream == null) {
            return position.next() > watermark;
        }
        return watermark == 0 || (isRestored() && position.next() > cachedEndOf(stream, watermark));
    }

    /** Returns 0 if the stream is not cached. */
    private long cachedEndOf(StreamStart stream, long watermark) {
        EventReader cached =
                node.reader().cachedReader(stream.streamId(), stream.partitionKey(), watermark);
        try {
            return cached == null ? 0 : endOf(stream, cached, watermark);
        } catch (IOException _) {
            return 0;
        }
    }

    private static long endOf(StreamStart stream, EventReader reader, long watermark)
            throws IOException {
        return reader.streamVersion(stream.streamId(), stream.partitionKey(), watermark) + 1;
    }

    /** Returns the error for a request with these positions, or null. Blocks. */
    @Nullable String errorOf(List<ConsumerPosition> positions) throws IOException {
        Set<Integer> unconfirmed = new TreeSet<>();
        for (ConsumerPosition position : positions) {
            Failure failure = node.failureOf(position.partitionId());
            if (failure != null) {
                return isRestored() ? ErrorReplies.of(failure) : null;
            }
            if (position.next() > endOf(position)) {
                unconfirmed.add(position.partitionId());
            }
        }
        int[] ids = unconfirmed.stream().mapToInt(Integer::intValue).toArray();
        Failure failure = ids.length == 0 ? null : confirmEnds(ids);
        if (failure != null && Arrays.stream(ids).anyMatch(this::mayBeRestored)) {
            return ErrorReplies.of(failure);
        }
        for (ConsumerPosition position : positions) {
            String error = divergenceOf(position);
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    /** Returns true on every node of a restored cluster, not only on the restored node. */
    private boolean isRestored() {
        return node.restoreState().origin() != null;
    }

    private @Nullable Failure confirmEnds(int[] partitionIds) {
        Failure cutOff = guard.isolationFailure();
        return cutOff != null ? cutOff : node.readBarrier(partitionIds).join();
    }

    private boolean mayBeRestored(int partitionId) {
        long watermark = node.reader().watermark(partitionId);
        return isRestored() || watermark == 0 || watermark >= SequenceJump.MIN_LENGTH;
    }

    private long endOf(ConsumerPosition position) throws IOException {
        long watermark = node.reader().watermark(position.partitionId());
        StreamStart stream = position.stream();
        return stream == null ? watermark : endOf(stream, node.reader(), watermark);
    }

    private @Nullable String divergenceOf(ConsumerPosition position) throws IOException {
        int id = position.partitionId();
        long end = endOf(position);
        SequenceJumps jumps = node.reader().sequenceJumps(id);
        StreamStart stream = position.stream();
        if (stream != null) {
            return jumps.isEmpty() || position.next() <= end
                    ? null
                    : DivergenceErrors.ofStream(id, stream.streamId(), end, position.next());
        }
        SequenceJump jump = jumps.findDivergingJump(position.next(), end);
        return jump == null ? null : DivergenceErrors.ofPartition(id, jump, position.next());
    }
}
