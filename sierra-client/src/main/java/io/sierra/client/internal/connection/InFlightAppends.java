package io.sierra.client.internal.connection;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntSupplier;
import java.util.function.Predicate;

/**
 * Tracks the client's appends to one partition that await a reply from one server ({@link
 * NodeConnectionPool}), and chooses the pooled connection for the next append. All in-flight
 * appends are on the connection that the next append will use, which preserves their order. Only a
 * key that is {@linkplain #leaveBehind left behind} has its own connection.
 *
 * <p>The session's lock guards {@link #add}, {@link #leaveBehind} and {@link #move}. The other
 * methods are thread-safe.
 */
final class InFlightAppends {
    private final Queue<RemoteCall<?>> calls = new ConcurrentLinkedQueue<>();

    /** By key hash: the connections of the keys that no longer follow {@link #connection}. */
    private final Map<Integer, Integer> leftBehind = new HashMap<>();

    private int connection;

    /** Returns true if an append with this key hash awaits its reply. */
    boolean hasKey(int keyHash) {
        return calls.stream().anyMatch(call -> call.keyHash == keyHash && !call.result.isDone());
    }

    /** Adds an append, and returns its connection: {@code preferred} if the partition is idle. */
    int add(RemoteCall<?> call, IntSupplier preferred) {
        if (calls.isEmpty()) {
            connection = preferred.getAsInt();
            leftBehind.clear();
        }
        calls.add(call);
        return leftBehind.getOrDefault(call.keyHash, connection);
    }

    /**
     * Keeps a key on its connection when the partition moves, so that other keys can overtake it.
     */
    void leaveBehind(int keyHash) {
        leftBehind.putIfAbsent(keyHash, connection);
    }

    /**
     * Assigns the partition to another connection if it uses a blocked one, and one of its appends
     * needs that.
     *
     * @return the appends to resend, in order
     */
    List<RemoteCall<?>> move(int from, int to, Predicate<RemoteCall<?>> needsMove) {
        calls.removeIf(call -> call.result.isDone());
        if (calls.isEmpty() || connection != from) {
            return List.of();
        }
        List<RemoteCall<?>> moving =
                calls.stream().filter(call -> !leftBehind.containsKey(call.keyHash)).toList();
        if (moving.stream().noneMatch(needsMove)) {
            return List.of();
        }
        connection = to;
        return moving;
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
