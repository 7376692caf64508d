package io.sierra.client.internal.connection;

import io.sierra.client.resp.RespConnection;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a client that uses several nodes read-your-writes and monotonic reads. Replies are counted
 * by partition. A node that has missed a reply gets a <em>barrier</em> before its next read of that
 * partition: an {@code EPSEQ}, which makes the node catch up with the leader. Thread-safe.
 */
public final class ReadBarriers {
    /** Also the lock for this node's arrays. */
    private final Shared shared;

    /** By partition, how many of the replies this node is known to reflect. */
    private final long[] seen;

    /** By partition, a sequence that this node is known to have reached, or -1. */
    private final long[] sequences;

    /** The server's {@code peer_id}, which changes with each start. */
    private final @Nullable String process;

    private final boolean isStandalone;

    /**
     * The state that the nodes with one partition count share.
     *
     * @param replies the number of replies from all nodes, by partition
     * @param hasFailed by partition, true from a failed barrier to the next barrier or append that
     *     succeeds
     */
    private record Shared(long[] replies, boolean[] hasFailed, Map<Integer, ReadBarriers> nodes) {}

    /** Gives all connections to one server process the same barriers, whatever their address. */
    public static final class Registry {
        /** By partition count, which a fenced or empty node may report differently. */
        private final Map<Integer, Shared> stores = new HashMap<>();

        Registry() {}

        synchronized ReadBarriers of(int index, @Nullable String process, int partitions) {
            Shared shared =
                    stores.computeIfAbsent(
                            partitions,
                            count ->
                                    new Shared(
                                            new long[count], new boolean[count], new HashMap<>()));
            synchronized (shared) {
                ReadBarriers known = shared.nodes.get(index);
                if (known == null || !Objects.equals(known.process, process)) {
                    known = new ReadBarriers(shared, process, /* isStandalone= */ index < 0);
                    shared.nodes.put(index, known);
                }
                return known;
            }
        }
    }

    record Barrier(int partition, long replies) {
        byte[] command() {
            return RespConnection.encode(List.of("EPSEQ", partition));
        }
    }

    private ReadBarriers(Shared shared, @Nullable String process, boolean isStandalone) {
        this.process = process;
        this.isStandalone = isStandalone;
        this.shared = shared;
        this.seen = new long[shared.replies.length];
        this.sequences = new long[seen.length];
        Arrays.fill(sequences, -1);
    }

    /**
     * Returns the barriers that must precede a call to this node.
     *
     * @param lacksQuorum receives a partition, and whether its last barrier has failed
     */
    List<Barrier> before(RemoteCall<?> call, BiPredicate<Integer, Boolean> lacksQuorum) {
        if (!call.needsBarriers || isStandalone) {
            return List.of();
        }
        synchronized (shared) {
            return partitionsOf(call)
                    .filter(id -> isBehind(id) && !lacksQuorum.test(id, shared.hasFailed[id]))
                    .mapToObj(id -> new Barrier(id, shared.replies[id]))
                    .toList();
        }
    }

    boolean isBehind(int partition) {
        synchronized (shared) {
            return seen[partition % seen.length] < shared.replies[partition % seen.length];
        }
    }

    boolean concerns(Barrier barrier, RemoteCall<?> call) {
        return call.needsBarriers && partitionsOf(call).anyMatch(id -> id == barrier.partition);
    }

    void onPassed(Barrier barrier) {
        synchronized (shared) {
            seen[barrier.partition] = Math.max(seen[barrier.partition], barrier.replies);
        }
    }

    void onFailed(Barrier barrier) {
        synchronized (shared) {
            shared.hasFailed[barrier.partition] = true;
        }
    }

    /** Records the sequence that this node has returned for an append or a barrier. */
    void onCommitted(int scope, long sequence) {
        synchronized (shared) {
            sequences[scope % seen.length] = sequence;
            shared.hasFailed[scope % seen.length] = false;
        }
    }

    /** Counts a reply. Call before the caller can see the reply. */
    void onReply(RemoteCall<?> call) {
        synchronized (shared) {
            partitionsOf(call)
                    .forEach(id -> {
                        if (seen[id] == shared.replies[id]++) {
                            seen[id]++;
                        }
                    });
        }
    }

    /**
     * Counts an event that the application is about to receive from this node. Other nodes miss the
     * event only if they are not known to have reached its sequence.
     */
    public void onDelivery(int partition, long sequence) {
        synchronized (shared) {
            sequences[partition] = Math.max(sequences[partition], sequence);
            long before = shared.replies[partition]++;
            for (ReadBarriers node : shared.nodes.values()) {
                if (node.seen[partition] == before && node.sequences[partition] >= sequence) {
                    node.seen[partition]++;
                }
            }
        }
    }

    private IntStream partitionsOf(RemoteCall<?> call) {
        return call.scope >= 0
                ? IntStream.of(call.scope % seen.length)
                : IntStream.range(0, call.scope == RemoteCall.ANY_PARTITION ? seen.length : 0);
    }
}
