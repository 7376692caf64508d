package io.sierra.server.retention;

import io.sierra.cluster.Node;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Trims that clients have asked for, in streams under a rule {@code ASKED}. They are kept in memory
 * only, the last one of each stream: the next append brings another.
 */
final class Wishes {
    /** Most streams whose wishes wait; further ones are dropped. */
    private static final int MAX_WAITING = 20_000;

    private final Node node;
    private final StoredRules stored;
    private final Orders orders;
    private final Trims trims;
    private final Map<KeyedStream, Retention.Wish> waiting = new ConcurrentHashMap<>();

    /** The rest of a round over them. Rounds are a pause apart, so that wishes come together. */
    private Iterator<KeyedStream> round = Collections.emptyIterator();

    Wishes(Node node, StoredRules stored, Orders orders, Trims trims) {
        this.node = node;
        this.stored = stored;
        this.orders = orders;
        this.trims = trims;
    }

    /** Notes a wish. Any thread; never blocks. */
    void add(KeyedStream stream, Retention.Wish wish) {
        if (waiting.size() < MAX_WAITING || waiting.containsKey(stream)) {
            waiting.put(stream, wish);
        }
    }

    /** Carries some out; returns whether the round has more. For one thread. */
    boolean step() throws IOException, RetentionException {
        if (!round.hasNext()) {
            round = waiting.keySet().iterator();
        }
        Map<KeyedStream, Retention.Wish> taken = new HashMap<>();
        for (int i = 0; i < Orders.BATCH && round.hasNext(); i++) {
            KeyedStream stream = round.next();
            if (orders.hasRoom(trims.partitionOf(stream))) {
                taken.put(stream, Objects.requireNonNull(waiting.get(stream)));
            }
        }
        Rules rules = stored.rules(); // after the wishes: none of them rests on newer ones
        List<Orders.Order> found = new ArrayList<>();
        trims.beginBatch();
        Failures failures = new Failures();
        taken.forEach((stream, wish) -> {
            var _ = failures.attempt(() -> addOrder(rules, stream, wish, found));
        });
        if (orders.give(rules, found)) {
            taken.forEach(waiting::remove);
        }
        return round.hasNext() || failures.throwIfAny();
    }

    private boolean addOrder(
            Rules rules, KeyedStream stream, Retention.Wish wish, List<Orders.Order> found)
            throws IOException, RetentionException {
        Rule rule = rules.of(stream.id());
        if (rule == null
                || rule.keep() != Rule.Keep.ASKED
                || !PolicyScope.includes(node, rules, rule, stream)) {
            return false;
        }
        long before = Math.max(0, wish.firstToKeep());
        long kept = Math.max(0, trims.nextVersion(stream) - before);
        Orders.Order order = trims.before(rule, stream, before, Rule.excessOf(kept));
        return order != null && found.add(order);
    }
}
