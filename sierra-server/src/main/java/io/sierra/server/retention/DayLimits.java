package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.groups.SetAsideStreams;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryOrders;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Carries out the rules {@code DAYS} in the partitions that this node leads: once a day, with one
 * order for each rule and partition that has old events. Streams that groups may need are
 * exceptions of that order, and are trimmed one by one. For one thread.
 */
final class DayLimits {
    /** Time between two orders of a rule: a little less than a day, as checks come late. */
    private static final long INTERVAL_MILLIS = Duration.ofHours(24).minusMinutes(5).toMillis();

    /** Time between two checks while no segment is old enough. */
    private static final long CHECK_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** Events that are read between two rests. */
    private static final int STEP_EVENTS = 20_000;

    /** Most streams of groups that an order names, or that are trimmed at once. */
    private static final int MAX_NAMED = 200;

    private static final EventSelection PREFIX_ORDERS =
            new EventSelection(
                    Long.MIN_VALUE,
                    Long.MAX_VALUE,
                    List.of(Expiry.Prefix.EVENT_NAME.getBytes(UTF_8)));

    private final Node node;
    private final SegmentAges ages;
    private final Orders orders;
    private final Trims trims;
    private final BooleanSupplier rest;
    private final byte[] name = new byte[StreamId.MAX_LENGTH_BYTES];
    private final Map<Task, Long> dueMillis = new HashMap<>();
    private final Map<Task, Cleared> cleared = new HashMap<>();

    private record Task(Rule rule, int partitionId) {}

    /**
     * Fact about a partition: before a sequence it has no event with a prefix, except in these
     * streams.
     *
     * @param latestMillis latest timestamp among the removed events
     */
    private record Cleared(long end, List<String> except, long latestMillis) {
        static final Cleared NOTHING = new Cleared(0, List.of(), TrimDetails.UNKNOWN);

        /** First sequence that an order with other exceptions has to name. */
        long endFor(List<String> others) {
            return new HashSet<>(others).containsAll(except) ? end : 0;
        }
    }

    /**
     * Prepares the work.
     *
     * @param rest rests between two pieces of long work; returns false if the work is to end
     */
    DayLimits(Node node, SegmentAges ages, Orders orders, Trims trims, BooleanSupplier rest) {
        this.node = node;
        this.ages = ages;
        this.orders = orders;
        this.trims = trims;
        this.rest = rest;
    }

    /** Looks at the clock, and gives the orders that are due. */
    boolean step(Rules rules) throws IOException, RetentionException {
        List<Rule> byDays = rules.keeping(Rule.Keep.DAYS);
        dueMillis.keySet().removeIf(task -> !byDays.contains(task.rule));
        cleared.keySet().removeIf(task -> !byDays.contains(task.rule));
        if (byDays.isEmpty()) {
            ages.watch().pause();
            return false;
        }
        long now = ages.look();
        if (ages.watch().jumpMillis() != 0) {
            dueMillis.clear(); // times of a clock that may be wrong
            return false;
        }
        Failures failures = new Failures();
        for (Rule rule : byDays) {
            for (int id = 0; id < node.partitioning().partitionCount(); id++) {
                Task task = new Task(rule, id);
                if (now >= dueMillis.getOrDefault(task, now)
                        && node.leads(id)
                        && node.failureOf(id) == null
                        && orders.hasRoom(id)) {
                    var _ = failures.attempt(() -> carryOut(rules, task, now));
                }
            }
        }
        return failures.throwIfAny();
    }

    private boolean carryOut(Rules rules, Task task, long nowMillis)
            throws IOException, RetentionException {
        goOn();
        long end = node.agedEnd(task.partitionId, Duration.ofDays(task.rule.count()));
        if (end == 0) {
            dueMillis.put(task, nowMillis + CHECK_MILLIS);
        } else if (task.rule.isPrefix()
                ? expirePrefix(rules, task, end)
                : trimEach(rules, task, end, keyed(streamsOf(task).next(/* count= */ 1)))) {
            dueMillis.put(task, nowMillis + INTERVAL_MILLIS);
        }
        return false;
    }

    private void goOn() throws RetentionException {
        if (!rest.getAsBoolean()) {
            throw new RetentionException(new Failure.ShuttingDown());
        }
    }

    private StreamPages streamsOf(Task task) {
        return StreamPages.of(node, task.rule, id -> id == task.partitionId);
    }

    /** Lets the events before a sequence expire; returns false if it has to be done anew. */
    private boolean expirePrefix(Rules rules, Task task, long end)
            throws IOException, RetentionException {
        if (!hasStreams(task)) {
            return true;
        }
        List<KeyedStream> grouped = groupedStreams(task);
        if (grouped.size() > MAX_NAMED
                || grouped.stream().anyMatch(stream -> stream.id().toString().endsWith("*"))) {
            return trimAll(rules, task, end); // no order can name these
        }
        List<String> except = new ArrayList<>(rules.within(task.rule));
        Set<StreamId> spared = grouped.stream().map(KeyedStream::id).collect(Collectors.toSet());
        spared.stream().map(StreamId::toString).sorted().forEach(except::add);
        Cleared before =
                cleared.containsKey(task)
                        ? Objects.requireNonNull(cleared.get(task))
                        : lastOrder(task);
        long first = before.endFor(except);
        Expiring expiring = find(rules, task, spared, first, end);
        if (expiring.postdated.size() > MAX_NAMED) {
            return trimAll(rules, task, end);
        }
        if (!trimEach(rules, task, end, List.copyOf(expiring.postdated))) {
            return false;
        }
        if (!expiring.postdated.isEmpty()) {
            expiring = find(rules, task, spared, first, end);
        }
        long events = expiring.events;
        long latestMillis = Math.max(before.latestMillis, expiring.latestMillis);
        if (events > 0) {
            NewEvent order =
                    ExpiryOrders.prefix(
                            task.partitionId, task.rule.name(), except, first, end, latestMillis);
            Command.Append append = new Command.Append(Erasure.keyOf(task.partitionId), order);
            if (!groupedStreams(task).equals(grouped)
                    || !give(rules, List.of(new Orders.Order(task.rule, events, append)))) {
                return false;
            }
        }
        cleared.put(task, new Cleared(Math.max(first, end), except, latestMillis));
        return trimEach(rules, task, end, grouped);
    }

    /** Streams with the prefix that a group may need; if there are many, not all. */
    private List<KeyedStream> groupedStreams(Task task) throws IOException, RetentionException {
        Map<StreamId, KeyedStream> streams = new LinkedHashMap<>();
        for (KeyedStream stream : streamsOfWorkers(task)) {
            streams.put(stream.id(), stream);
        }
        for (KeyedStream stream : streamsSetAside(task)) {
            streams.put(stream.id(), stream);
        }
        return List.copyOf(streams.values());
    }

    /** Those that groups of partitions have set aside, and that have events left. */
    private List<KeyedStream> streamsSetAside(Task task) throws IOException, RetentionException {
        trims.beginBatch();
        List<String> names =
                trims.asideSequences().keySet().stream()
                        .filter(place -> place.partitionId() == task.partitionId)
                        .map(SetAsideStreams.Place::stream)
                        .filter(stream -> stream.startsWith(task.rule.name()))
                        .sorted()
                        .toList();
        List<KeyedStream> streams = new ArrayList<>();
        for (String stream : names) {
            keyed(new StreamPages(node, stream, id -> id == task.partitionId).next(/* count= */ 1))
                    .stream()
                    .filter(first -> first.id().toString().equals(stream))
                    .forEach(streams::add);
        }
        return streams;
    }

    /** Those that have had a group of workers. */
    private List<KeyedStream> streamsOfWorkers(Task task) throws IOException {
        StreamPages logs =
                new StreamPages(
                        node,
                        PendingStreams.PREFIX + task.rule.name(),
                        id -> id == task.partitionId);
        List<KeyedStream> streams = new ArrayList<>();
        while (logs.hasMore() && streams.size() <= MAX_NAMED) {
            for (ListedStream log : logs.next(MAX_NAMED + 1)) {
                String stream = log.streamId().toString().substring(PendingStreams.PREFIX.length());
                if (!stream.isEmpty()) {
                    streams.add(new KeyedStream(StreamId.of(stream), log.partitionKey()));
                }
            }
        }
        return streams;
    }

    private boolean trimAll(Rules rules, Task task, long end)
            throws IOException, RetentionException {
        StreamPages pages = streamsOf(task);
        while (pages.hasMore()) {
            if (!orders.hasRoom(task.partitionId)
                    || !trimEach(rules, task, end, keyed(pages.next(MAX_NAMED)))) {
                return false;
            }
        }
        return true;
    }

    private static List<KeyedStream> keyed(List<ListedStream> streams) {
        return streams.stream().map(KeyedStream::of).toList();
    }

    private boolean hasStreams(Task task) throws IOException {
        StreamPages pages = streamsOf(task);
        return !pages.next(/* count= */ 1).isEmpty() || pages.hasMore();
    }

    /** Gives orders, unless the clock has jumped while they were made. */
    private boolean give(Rules rules, List<Orders.Order> found)
            throws IOException, RetentionException {
        var _ = ages.look();
        return ages.watch().jumpMillis() == 0 && orders.give(rules, found);
    }

    /** What the last order for a prefix has cleared, whichever node has given it. */
    private Cleared lastOrder(Task task) throws IOException, RetentionException {
        PartitionKey key = Erasure.keyOf(task.partitionId);
        long watermark = node.reader().watermark(task.partitionId);
        List<Cleared> found = new ArrayList<>();
        long last = node.reader().streamVersion(Erasure.STREAM, key, watermark);
        while (last >= 0 && found.isEmpty()) {
            long first = Math.max(0, last + 1 - STEP_EVENTS);
            long next =
                    node.reader()
                            .scanStream(
                                    Erasure.STREAM,
                                    key,
                                    new ScanRange(
                                            first, last, /* isBackwards= */ true, PREFIX_ORDERS),
                                    Long.MAX_VALUE,
                                    watermark,
                                    event -> isOfOtherPrefix(event, task.rule, found));
            last = next == ScanRange.NO_MORE ? first - 1 : next;
            goOn();
        }
        return found.isEmpty() ? Cleared.NOTHING : found.getFirst();
    }

    private static boolean isOfOtherPrefix(EventView event, Rule rule, List<Cleared> found) {
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        Erasure order =
                Erasure.parse(
                        event.partitionId(),
                        event.streamVersion(),
                        /* segmentNumber= */ 0,
                        event.timestampNanos(),
                        payload);
        if (order != null
                && order.expiry() instanceof Expiry.Prefix(String prefix, List<String> except)
                && prefix.equals(rule.name())) {
            found.add(
                    new Cleared(
                            order.lastSequence() + 1,
                            except,
                            TrimDetails.parse(payload).latestMillis()));
        }
        return found.isEmpty();
    }

    /** The events that a prefix tombstone would remove. */
    private static final class Expiring {
        private final long nowMillis;
        private long events;
        private long latestMillis = TrimDetails.UNKNOWN;

        /**
         * Streams with a timestamp in the future; not all if there are many. They get tombstones of
         * their own, since the time in a prefix tombstone applies to all of its streams.
         */
        private final Set<KeyedStream> postdated = new LinkedHashSet<>();

        Expiring(long nowMillis) {
            this.nowMillis = nowMillis;
        }

        void add(EventView event) {
            events++;
            long millis = TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
            if (millis <= nowMillis) {
                latestMillis = Math.max(latestMillis, millis);
            } else if (postdated.size() <= MAX_NAMED) {
                postdated.add(KeyedStream.of(event));
            }
        }
    }

    /** Finds the events of a policy in a range of sequences, outside the spared streams. */
    private Expiring find(Rules rules, Task task, Set<StreamId> spared, long first, long end)
            throws IOException, RetentionException {
        Expiring expiring = new Expiring(ages.look());
        long next = first;
        while (next != ScanRange.NO_MORE && next < end) {
            next =
                    node.reader()
                            .scanPartition(
                                    task.partitionId,
                                    new ScanRange(next, end - 1, /* isBackwards= */ false),
                                    STEP_EVENTS,
                                    node.reader().watermark(task.partitionId),
                                    event -> {
                                        if (isTaken(event, rules, task.rule, spared)) {
                                            expiring.add(event);
                                        }
                                        return true;
                                    });
            goOn();
        }
        return expiring;
    }

    private boolean isTaken(EventView event, Rules rules, Rule rule, Set<StreamId> spared) {
        int length = event.streamIdLengthBytes();
        event.copyStreamId(name, 0);
        return rule.equals(rules.of(name, length))
                && (spared.isEmpty()
                        || !spared.contains(StreamId.ofUtf8(Arrays.copyOf(name, length))));
    }

    /** Trims those of some streams for which a rule counts; returns the same as {@link #give}. */
    private boolean trimEach(Rules rules, Task task, long end, List<KeyedStream> streams)
            throws IOException, RetentionException {
        List<Orders.Order> found = new ArrayList<>();
        trims.beginBatch();
        for (KeyedStream stream : streams) {
            if (PolicyScope.includes(node, rules, task.rule, stream)) {
                long before = trims.firstVersionFrom(stream, end);
                Orders.Order order = trims.before(task.rule, stream, before, /* fewest= */ 1);
                if (order != null) {
                    found.add(order);
                }
                goOn();
            }
        }
        return give(rules, found);
    }
}
