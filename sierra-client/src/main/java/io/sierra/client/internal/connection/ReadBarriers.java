package io.sierra.client.internal.connection;

import io.sierra.client.resp.RespConnection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a client that uses several nodes read-your-writes and monotonic reads. Replies are counted
 * by partition. A node that has missed a reply gets a <em>barrier</em> before its next read of that
 * partition: an {@code EPSEQ}, which makes the node catch up with the leader. Thread-safe.
 */
public final class ReadBarriers {
    /** The replies of all nodes, by partition. Shared, and the lock for {@link #seen}. */
    private final long[] replies;

    /** By partition, how many of the replies this node is known to reflect. */
    private final long[] seen;

    /** The server's {@code peer_id}, which changes with each start. */
    private final @Nullable String process;

    private final boolean isStandalone;

    /** Gives all connections to one server process the same barriers, whatever their address. */
    public static final class Registry {
        private final Map<Integer, ReadBarriers> byIndex = new HashMap<>();
        private long[] replies = {};

        Registry() {}

        synchronized ReadBarriers of(int index, @Nullable String process, int partitions) {
            if (replies.length != partitions) {
                replies = new long[partitions];
                byIndex.clear();
            }
            ReadBarriers known = byIndex.get(index);
            if (known == null || !Objects.equals(known.process, process)) {
                known = new ReadBarriers(replies, process, /* isStandalone= */ index < 0);
                byIndex.put(index, known);
            }
            return known;
        }
    }

    record Barrier(int partition, long replies) {
        byte[] command() {
            return RespConnection.encode(List.of("EPSEQ", partition));
        }
    }

    private ReadBarriers(long[] replies, @Nullable String process, boolean isStandalone) {
        this.process = process;
        this.isStandalone = isStandalone;
        this.replies = replies;
        this.seen = new long[replies.length];
    }

    /** Returns the barriers that must precede a call to this node. */
    List<Barrier> before(RemoteCall<?> call, IntPredicate hasQuorum) {
        if (!call.needsBarriers || isStandalone) {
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
            return seen[partition % seen.length] < replies[partition % seen.length];
        }
    }

    boolean concerns(Barrier barrier, RemoteCall<?> call) {
        return partitionsOf(call).anyMatch(id -> id == barrier.partition);
    }

    void onPassed(Barrier barrier) {
        synchronized (replies) {
            seen[barrier.partition] = Math.max(seen[barrier.partition], barrier.replies);
        }
    }

    /** Counts a reply. Call before the caller can see the reply. */
    void onReply(RemoteCall<?> call) {
        partitionsOf(call).forEach(this::onReply);
    }

    /** Counts a reply, or an event that the application is about to receive. */
    public void onReply(int partition) {
        synchronized (replies) {
            if (seen[partition] == replies[partition]++) {
                seen[partition]++;
            }
        }
    }

    private IntStream partitionsOf(RemoteCall<?> call) {
        return call.scope >= 0
                ? IntStream.of(call.scope % seen.length)
                : IntStream.range(0, call.scope == RemoteCall.ANY_PARTITION ? seen.length : 0);
    }
}
