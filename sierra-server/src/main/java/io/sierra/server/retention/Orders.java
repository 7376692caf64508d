package io.sierra.server.retention;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EraseOrder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Gives the orders of this node's background work, and counts what each rule has taken.
 *
 * <p>No order rests on rules that a client knows to be replaced. The latest rules are asked for
 * right before orders are appended, and the reply to a change waits for orders that are past this
 * check, see {@link #awaitThoseUnderWay}. Any thread.
 */
final class Orders {
    /** Orders that are appended at once, and so share a sync. */
    static final int BATCH = 256;

    private static final long MAX_WAIT_SECONDS = 15;

    private final Node node;
    private final StoredRules stored;
    private final ReentrantLock giving = new ReentrantLock(/* fair= */ true);

    /** Events that have gone and that the stream of the rules does not count yet, by pattern. */
    private final Map<String, Long> uncounted = new ConcurrentHashMap<>();

    /**
     * An order that is not given yet.
     *
     * @param rule on which it rests; null for the server's own streams
     * @param events that it takes
     */
    record Order(@Nullable Rule rule, long events, Command.Append append) {
        static Order of(@Nullable Rule rule, EraseOrder trim) {
            return new Order(
                    rule, trim.events(), new Command.Append(trim.partitionKey(), trim.event()));
        }
    }

    Orders(Node node, StoredRules stored) {
        this.node = node;
        this.stored = stored;
    }

    /** Whether the bucket of a partition can take more orders. */
    boolean hasRoom(int partitionId) {
        return !node.hasTooManyOrders(partitionId);
    }

    /**
     * Gives orders, as long as the rules are still these.
     *
     * @return false if they are not; some of the orders may have been given before the change
     * @throws RetentionException if one was refused; others may be given
     */
    boolean give(Rules rules, List<Order> orders) throws IOException, RetentionException {
        for (int i = 0; i < orders.size(); i += BATCH) {
            giving.lock();
            try {
                if (!stored.latest().rules().equals(rules)) {
                    return false;
                }
                append(orders.subList(i, Math.min(i + BATCH, orders.size())));
            } finally {
                giving.unlock();
            }
        }
        return true;
    }

    private void append(List<Order> orders) throws RetentionException {
        List<AppendResult> results =
                BlockingAppend.allTo(node, orders.stream().map(Order::append).toList());
        Failure refusal = null;
        for (int i = 0; i < results.size(); i++) {
            Rule rule = orders.get(i).rule();
            if (results.get(i) instanceof AppendResult.Refused(Failure failure)) {
                refusal = failure;
            } else if (rule != null) {
                uncounted.merge(rule.pattern(), orders.get(i).events(), Long::sum);
            }
        }
        if (refusal != null) {
            throw new RetentionException(refusal);
        }
    }

    /** Waits for the orders that were checked against the rules before this call. */
    void awaitThoseUnderWay() {
        try {
            if (giving.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                giving.unlock();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Events that have gone by this node's orders since {@link #storeCounts}, by pattern. */
    Map<String, Long> uncounted() {
        return Map.copyOf(uncounted);
    }

    /** Adds them to the counts in the stream of the rules. For one thread. */
    void storeCounts() throws IOException, RetentionException {
        Map<String, Long> counts = uncounted();
        if (!counts.isEmpty()) {
            stored.change("GoneCounted", state -> state.plus(counts), /* user= */ null);
            counts.forEach((pattern, events) ->
                    uncounted.computeIfPresent(
                            pattern, (_, all) -> all.equals(events) ? null : all - events));
        }
    }
}
