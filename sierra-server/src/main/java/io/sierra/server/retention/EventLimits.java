package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Carries out the rules {@code EVENTS} in the partitions that this node leads.
 *
 * <p>It follows the new events and remembers nothing of streams. With {@code EVENTS 1000} a stream
 * is looked at when it gets its 1250th event, its 1500th and so on, and then loses those before
 * version 250, 500 and so on. What came before the rules or the leadership is found by one pass
 * over the list of streams. For one thread.
 *
 * <p>Orders stay for ever, so a partition rests after it got some: one order then takes all that a
 * busy stream got meanwhile.
 */
final class EventLimits {
    /** Events of one partition in one step: some milliseconds of work. */
    private static final int STEP_EVENTS = 20_000;

    private static final int STEP_STREAMS = 1_000;
    private static final long NOT_LED = -1;

    private final Node node;
    private final Orders orders;
    private final Trims trims;
    private final long restNanos;
    private final byte[] name = new byte[StreamId.MAX_LENGTH_BYTES];

    /** First sequence of each partition that was not looked at. */
    private final long[] next;

    /** Partitions that got orders since they last rested. */
    private final BitSet ordered = new BitSet();

    /** Time at which the last rest of each partition ends. */
    private final long[] restEndNanos;

    /** Partitions whose streams wait for a pass. */
    private final BitSet unpassed = new BitSet();

    /** Partitions of the pass that is under way, and what is left of it for each rule. */
    private final BitSet passing = new BitSet();

    private final Map<Rule, StreamPages> pass = new LinkedHashMap<>();
    private Rules rules = Rules.NONE;

    EventLimits(Node node, Orders orders, Trims trims, Duration rest) {
        this.node = node;
        this.orders = orders;
        this.trims = trims;
        this.next = new long[node.partitioning().partitionCount()];
        this.restNanos = rest.toNanos();
        this.restEndNanos = new long[next.length];
        Arrays.fill(next, NOT_LED);
    }

    /**
     * Does a bounded piece of the work; returns whether more can be done at once. After a failure
     * the same piece is done again.
     */
    boolean step(Rules current) throws IOException, RetentionException {
        if (!current.equals(rules)) {
            rules = current;
            Arrays.fill(next, NOT_LED);
            pass.clear();
        }
        if (rules.keeping(Rule.Keep.EVENTS).isEmpty()) {
            return false;
        }
        followLeaderships();
        trims.beginBatch();
        Failures failures = new Failures();
        boolean hasMore = false;
        long now = System.nanoTime();
        for (int id = 0; id < next.length; id++) {
            int partitionId = id;
            if (next[id] != NOT_LED && now - restEndNanos[id] >= 0 && orders.hasRoom(id)) {
                hasMore |= failures.attempt(() -> followEvents(partitionId));
            }
        }
        hasMore |= failures.attempt(this::passOn);
        return hasMore || failures.throwIfAny();
    }

    private void followLeaderships() {
        for (int id = 0; id < next.length; id++) {
            if (!node.leads(id) || node.failureOf(id) != null) {
                next[id] = NOT_LED;
                unpassed.clear(id);
                passing.clear(id);
            } else if (next[id] == NOT_LED) {
                next[id] = node.reader().watermark(id);
                restEndNanos[id] = System.nanoTime();
                unpassed.set(id);
            }
        }
    }

    private boolean followEvents(int partitionId) throws IOException, RetentionException {
        long watermark = node.reader().watermark(partitionId);
        long end = Math.min(watermark, next[partitionId] + STEP_EVENTS);
        if (end <= next[partitionId]) {
            return false;
        }
        Map<KeyedStream, Rule> due = new LinkedHashMap<>();
        var _ =
                node.reader()
                        .scanPartition(
                                partitionId,
                                next[partitionId],
                                end - 1,
                                Long.MAX_VALUE,
                                watermark,
                                event -> noteIfDue(event, due));
        List<Orders.Order> found = new ArrayList<>();
        for (Map.Entry<KeyedStream, Rule> entry : due.entrySet()) {
            Rule rule = entry.getValue();
            // By the present end of the stream: after a delay one order catches up with all.
            long over = trims.nextVersion(entry.getKey()) - rule.count();
            long before = over - over % Rule.excessOf(rule.count());
            addTrim(rule, entry.getKey(), before, /* fewest= */ 1, found);
        }
        if (orders.give(rules, found)) {
            next[partitionId] = end;
            ordered.set(partitionId, ordered.get(partitionId) || !found.isEmpty());
        }
        if (next[partitionId] == watermark && ordered.get(partitionId)) {
            ordered.clear(partitionId);
            restEndNanos[partitionId] = System.nanoTime() + restNanos;
        }
        return end < watermark;
    }

    private boolean noteIfDue(EventView event, Map<KeyedStream, Rule> due) {
        int length = event.streamIdLengthBytes();
        event.copyStreamId(name, 0);
        Rule rule = rules.of(name, length);
        if (rule != null && rule.keep() == Rule.Keep.EVENTS) {
            long over = event.streamVersion() + 1 - rule.count();
            if (over > 0 && over % Rule.excessOf(rule.count()) == 0) {
                due.put(KeyedStream.of(event), rule);
            }
        }
        return true;
    }

    private boolean passOn() throws IOException, RetentionException {
        if (pass.isEmpty()) {
            beginPass();
        }
        if (pass.isEmpty() || !passing.stream().allMatch(orders::hasRoom)) {
            return false;
        }
        Rule rule = pass.keySet().iterator().next();
        StreamPages pages = Objects.requireNonNull(pass.get(rule));
        long excess = Rule.excessOf(rule.count());
        List<Orders.Order> found = new ArrayList<>();
        for (ListedStream stream : pages.peek(STEP_STREAMS)) {
            if (stream.events() >= rule.count() + excess) {
                long before = stream.lastVersion() + 1 - rule.count();
                addTrim(rule, KeyedStream.of(stream), before, excess, found);
            }
        }
        if (orders.give(rules, found)) {
            pages.advance();
            if (!pages.hasMore()) {
                pass.remove(rule);
            }
        }
        return true;
    }

    private void beginPass() {
        passing.clear();
        passing.or(unpassed);
        unpassed.clear();
        if (!passing.isEmpty()) {
            for (Rule rule : rules.keeping(Rule.Keep.EVENTS)) {
                pass.put(rule, StreamPages.of(node, rule, passing::get));
            }
        }
    }

    private void addTrim(
            Rule rule, KeyedStream stream, long before, long fewest, List<Orders.Order> found)
            throws IOException, RetentionException {
        if (!PolicyScope.includes(node, rules, rule, stream)) {
            return;
        }
        Orders.Order order = trims.before(rule, stream, before, fewest);
        if (order != null) {
            found.add(order);
        }
    }
}
