package io.sierra.client.internal.connection;

import io.sierra.client.resp.RespConnection;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Gives a client that uses several nodes read-your-writes and monotonic reads. Replies are counted
 * by partition. A session that has missed a reply sends a <em>barrier</em> before its next read of
 * that partition: an {@code EPSEQ}, which makes the node catch up with the leader. Thread-safe.
 */
final class ReadBarriers {
    /** The replies of all sessions, by partition. Shared, and the lock for {@link #seen}. */
    private final long[] replies;

    /** By partition, how many of the replies this session's node is known to reflect. */
    private final long[] seen;

    record Barrier(int partition, long replies) {
        byte[] command() {
            return RespConnection.encode(List.of("EPSEQ", partition));
        }
    }

    ReadBarriers(long[] replies) {
        this.replies = replies;
        this.seen = new long[replies.length];
    }

    /** Returns the barriers that must precede a call on this session. */
    List<Barrier> before(RemoteCall<?> call, IntPredicate hasQuorum) {
        if (!call.needsBarriers) {
            return List.of();
        }
        synchronized (replies) {
            return partitionsOf(call)
                    .filter(id -> isBehind(id) && hasQuorum.test(id))
                    .mapToObj(id -> new Barrier(id, replies[id]))
                    .toList();
        }
    }

    boolean isBehind(int partition) {
        synchronized (replies) {
            return seen[partition] < replies[partition];
        }
    }

    void onPassed(Barrier barrier) {
        synchronized (replies) {
            seen[barrier.partition] = Math.max(seen[barrier.partition], barrier.replies);
        }
    }

    /** Counts a reply. Call before the caller can see the reply. */
    void onReply(RemoteCall<?> call) {
        synchronized (replies) {
            partitionsOf(call)
                    .forEach(id -> {
                        if (seen[id] == replies[id]++) {
                            seen[id]++;
                        }
                    });
        }
    }

    private IntStream partitionsOf(RemoteCall<?> call) {
        return call.scope >= 0
                ? IntStream.of(call.scope % seen.length)
                : IntStream.range(0, call.scope == RemoteCall.ANY_PARTITION ? seen.length : 0);
    }
}
