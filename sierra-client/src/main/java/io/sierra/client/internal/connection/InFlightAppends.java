package io.sierra.client.internal.connection;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/**
 * Tracks the client's appends to one partition that await a reply from one server ({@link
 * NodeConnectionPool}), and chooses the pooled connection for the next append. All in-flight
 * appends of a partition key are on the connection that the key's next append will use, which
 * preserves their order.
 *
 * <p>The session's lock guards {@link #add} and {@link #move}. The other methods are thread-safe.
 */
final class InFlightAppends {
    private final Queue<RemoteCall<?>> calls = new ConcurrentLinkedQueue<>();

    /** By key hash: the connections of the keys that have left {@link #connection}. */
    private final Map<Integer, Integer> moved = new HashMap<>();

    private int connection;

    boolean isEmpty() {
        return calls.isEmpty();
    }

    /** Returns true if an append with this key hash awaits its reply. */
    boolean hasKey(int keyHash) {
        return calls.stream().anyMatch(call -> call.keyHash == keyHash && !call.result.isDone());
    }

    /** Adds an append, and returns its connection: {@code preferred} if the partition is idle. */
    int add(RemoteCall<?> call, IntSupplier preferred) {
        if (calls.isEmpty()) {
            connection = preferred.getAsInt();
            moved.clear();
        }
        calls.add(call);
        return connectionOf(call);
    }

    private int connectionOf(RemoteCall<?> call) {
        return moved.getOrDefault(call.keyHash, connection);
    }

    /**
     * Assigns the keys that wait behind a slow call to another connection. A key moves again only
     * for a new append, because a key that is itself slow would otherwise block every connection.
     *
     * @return the appends to resend, in order
     */
    List<RemoteCall<?>> move(int from, int to, RemoteCall<?> slow) {
        calls.removeIf(call -> call.result.isDone());
        if (calls.isEmpty()) {
            return List.of();
        }
        Set<Integer> keys =
                calls.stream()
                        .filter(call ->
                                !call.hasBypassed
                                        && call.keyHash != slow.keyHash
                                        && connectionOf(call) == from)
                        .map(call -> call.keyHash)
                        .collect(Collectors.toSet());
        keys.forEach(key -> moved.put(key, to));
        return calls.stream().filter(call -> keys.contains(call.keyHash)).toList();
    }

    void onRejected(RemoteCall<?> call) {
        calls.remove(call);
    }

    /**
     * Removes the leading completed calls. A search would be slow for the second reply to a call.
     */
    void onReply() {
        Iterator<RemoteCall<?>> oldestFirst = calls.iterator();
        while (oldestFirst.hasNext() && oldestFirst.next().result.isDone()) {
            oldestFirst.remove();
        }
    }
}
