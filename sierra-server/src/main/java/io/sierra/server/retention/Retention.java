package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.retention.internal.PolicyPreview;
import io.sierra.server.retention.internal.PolicyVisibility;
import io.sierra.server.streams.StreamGroups;
import io.sierra.storage.Features;
import io.sierra.storage.age.ClockWatch;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.internal.PeriodicTask;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules of a store as one node has them, and its work for them. Nothing is trimmed in a store
 * without the feature {@link Features#EXPIRED}, which the first rule gives it. Methods are for any
 * thread and block, except where they say otherwise.
 */
public final class Retention implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    /** Pauses between two rounds of orders for the rules by events in one partition. */
    private static final int PAUSES_FOR_EVENTS = 30;

    /** Pauses between two looks at the streams of groups. */
    private static final int PAUSES_FOR_GROUPS = 60;

    /** Longest time for which other nodes do not see what this one has trimmed in the counts. */
    private static final long MAX_UNCOUNTED_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Divisor of the rules' age that gives this time: counts of new rules are watched. */
    private static final int UNCOUNTED_PART = 10;

    private final Node node;
    private final RetentionOptions options;
    private final StoredRules stored;
    private final Orders orders;
    private final EventLimits limits;
    private final GroupStates groups;
    private final Wishes wishes;
    private final PeriodicTask worker;

    /** Null if the node has no segments. */
    private final @Nullable DayLimits days;

    /** Thread of the rules by days, whose work may take long. */
    private final PeriodicTask daysWorker;

    /** Whether that thread has read the latest rules once; for it alone. */
    private boolean knowsDays;

    /** Rules of the last step; for the worker alone, as all below. */
    private @Nullable Rules followed;

    private long followedSinceNanos;
    private long countedNanos;

    /** A trim that a client asks for. */
    @FunctionalInterface
    public interface Wish {
        /** First version of the stream that is to stay. Asked later, on a thread that may wait. */
        long firstToKeep() throws IOException;
    }

    /**
     * Prepares the work for a node; {@link #start} begins it.
     *
     * @param workers groups of workers on streams, whose entries stay
     */
    public Retention(Node node, StreamGroups workers, RetentionOptions options) {
        this.node = node;
        this.options = options;
        this.stored = new StoredRules(node);
        this.orders = new Orders(node, stored);
        Trims trims = new Trims(node, workers);
        this.limits =
                new EventLimits(
                        node, orders, trims, options.pause().multipliedBy(PAUSES_FOR_EVENTS));
        this.groups =
                new GroupStates(
                        node, orders, trims, options.pause().multipliedBy(PAUSES_FOR_GROUPS));
        this.worker = newTask("sierra-retention", options.pause(), this::step, this::storeCounts);
        this.wishes = new Wishes(node, stored, orders, trims);
        this.daysWorker =
                newTask("sierra-retention-days", options.pause(), this::stepDays, () -> false);
        SegmentAges ages = node.ages();
        this.days =
                ages == null
                        ? null
                        : new DayLimits(
                                node, ages, orders, new Trims(node, workers), daysWorker::throttle);
    }

    private static PeriodicTask newTask(
            String threadName, Duration interval, Failures.Step step, Failures.Step finalStep) {
        StepFailureLogger logger = new StepFailureLogger();
        return new PeriodicTask(
                threadName,
                interval,
                () -> logger.attempt(step),
                () -> {
                    var _ = logger.attempt(finalStep);
                });
    }

    /** Starts the threads. To be called once. */
    public void start() {
        node.onShow(this::onShow);
        worker.start();
        daysWorker.start();
    }

    /** Sets a rule, in the place of one with the same pattern. */
    public void set(Rule rule, @Nullable String user) throws IOException, RetentionException {
        change("RuleSet", rules -> rules.with(rule), user);
        LOG.info(
                "retention policy for {} set to {}{}",
                rule.pattern(),
                rule.keep(),
                rule.count() == 0 ? "" : " " + rule.count());
    }

    /**
     * Removes the rule with a pattern: its streams follow a shorter one then.
     *
     * @throws RetentionException if there is none: after a slip in the pattern events go on to
     *     expire
     */
    public void remove(String pattern, @Nullable String user)
            throws IOException, RetentionException {
        if (stored.latest().rules().find(pattern) == null) {
            throw notFound(pattern);
        }
        change("RuleRemoved", rules -> rules.without(pattern), user);
        LOG.info("retention policy for {} removed", pattern);
    }

    private static RetentionException notFound(String pattern) {
        return new RetentionException(
                "NOTFOUND no retention policy has the pattern '%s': ERETAIN without arguments lists the policies"
                        .formatted(pattern));
    }

    private void change(String eventName, UnaryOperator<Rules> change, @Nullable String user)
            throws IOException, RetentionException {
        stored.change(eventName, state -> state.with(change.apply(state.rules())), user);
        int partitionId = stored.partitionId();
        node.awaitVisibleOnAllNodes(partitionId, node.reader().watermark(partitionId));
        onShow(partitionId);
    }

    /** Lets a change count here before it is acknowledged. */
    private void onShow(int partitionId) {
        if (partitionId == stored.partitionId() && hasFeature()) {
            try {
                var _ = stored.refresh();
            } catch (IOException | RetentionException e) {
                LOG.debug(
                        "cannot read the retention policies, will retry",
                        e); // before the next order
            }
            orders.awaitThoseUnderWay();
        }
    }

    /** All rules, in the order of their patterns. */
    public List<RuleReport> list() throws IOException, RetentionException {
        return list(PolicyVisibility.UNRESTRICTED);
    }

    /**
     * The policies that concern streams which a user may read. The times are those of these
     * streams, but {@link RuleReport#gone} counts all.
     */
    public List<RuleReport> list(PolicyVisibility visibility)
            throws IOException, RetentionException {
        RuleState state = stored.latest().plus(orders.uncounted());
        List<RuleReport> reports = new ArrayList<>();
        for (Rule rule : state.rules().all()) {
            OptionalLong oldest = Survey.oldestMillis(node, state.rules(), rule, visibility);
            if (oldest.isPresent() || visibility.seesPattern(rule.pattern())) {
                reports.add(new RuleReport(rule, state.goneBy(rule), oldest));
            }
        }
        return reports;
    }

    /** Returns what {@link #set} would delete from the visible streams. Changes nothing. */
    public PolicyPreview previewSet(Rule rule, PolicyVisibility visibility)
            throws IOException, RetentionException {
        return new DryRun(node, visibility).ofSetting(stored.latest().rules(), rule);
    }

    /** Returns what {@link #remove} would delete from the visible streams. Changes nothing. */
    public PolicyPreview previewRemove(String pattern, PolicyVisibility visibility)
            throws IOException, RetentionException {
        Rules rules = stored.latest().rules();
        Rule rule = rules.find(pattern);
        if (rule == null) {
            throw notFound(pattern);
        }
        PolicyPreview preview = new DryRun(node, visibility).ofRemoving(rules, rule);
        if (preview.matched() == 0 && !visibility.seesPattern(pattern)) {
            throw notFound(pattern); // as in the list, a hidden policy does not exist
        }
        return preview;
    }

    /** Says for people what a rule would take. */
    public String lossBy(Rule rule) throws IOException, RetentionException {
        return lossBy(rule, PolicyVisibility.UNRESTRICTED);
    }

    /** The same for the streams that a user may read. */
    public String lossBy(Rule rule, PolicyVisibility visibility)
            throws IOException, RetentionException {
        if (!rule.keep().hasCount()) {
            return "no event would expire automatically";
        }
        PolicyPreview preview = previewSet(rule, visibility);
        return "%s%s of %s would expire%s"
                .formatted(
                        preview.isComplete() ? "" : "at least ",
                        counted(preview.events(), "event"),
                        counted(preview.streams(), "stream"),
                        rule.keep() == Rule.Keep.DAYS
                                ? " once they are " + counted(rule.count(), "day") + " old"
                                : "");
    }

    private static String counted(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    /**
     * Asks for a trim, which comes later and only when it is worth an order. Never blocks.
     *
     * @return false if the stream has no rule {@code ASKED}, and so nothing goes
     */
    public boolean requestTrim(StreamId streamId, PartitionKey key, Wish wish) {
        Rule rule = stored.rules().of(streamId);
        boolean isAllowed = rule != null && rule.keep() == Rule.Keep.ASKED;
        if (isAllowed) {
            wishes.add(new KeyedStream(streamId, key), wish);
        }
        return isAllowed;
    }

    /**
     * Requests a deferred trim.
     *
     * @deprecated Use {@link #requestTrim}.
     */
    @Deprecated
    public boolean wish(StreamId streamId, PartitionKey key, Wish wish) {
        return requestTrim(streamId, key, wish);
    }

    /** Tells this node that its clock is right, see {@link ClockWatch#confirm}. */
    public void confirmTime(long operatorMillis, boolean wasWrong)
            throws IOException, RetentionException {
        SegmentAges ages = node.ages();
        try {
            if (ages != null) {
                ages.watch().confirm(operatorMillis, wasWrong);
            }
        } catch (IllegalArgumentException e) {
            throw new RetentionException(
                    new Failure.InvalidArgument(String.valueOf(e.getMessage())));
        } catch (IOException e) {
            throw new RetentionException(
                    "ERR cannot store the clock confirmation: " + e.getMessage());
        }
    }

    private boolean hasFeature() {
        return node.features().contains(Features.EXPIRED);
    }

    private boolean step() throws IOException, RetentionException {
        if (!hasFeature()) {
            if (options.isEnabled()) {
                stored.change("RetentionEnabled", state -> state, /* user= */ null);
            }
            return false;
        }
        Rules rules = (followed == null ? stored.latest() : stored.refresh()).rules();
        long now = System.nanoTime();
        if (!Objects.equals(rules, followed)) {
            followed = rules;
            followedSinceNanos = now;
            countedNanos = now;
        }
        Failures failures = new Failures();
        boolean hasMore = failures.attempt(() -> limits.step(rules));
        hasMore |= failures.attempt(() -> groups.step(rules));
        hasMore |= failures.attempt(wishes::step);
        long uncountedNanos =
                Math.min((now - followedSinceNanos) / UNCOUNTED_PART, MAX_UNCOUNTED_NANOS);
        if (now - countedNanos >= Math.max(uncountedNanos, options.pause().toNanos())) {
            countedNanos = now;
            hasMore |= failures.attempt(this::storeCounts);
        }
        return hasMore || failures.throwIfAny();
    }

    private boolean stepDays() throws IOException, RetentionException {
        if (days == null || !hasFeature()) {
            return false;
        }
        RuleState state = knowsDays ? stored.refresh() : stored.latest();
        knowsDays = true;
        return days.step(state.rules());
    }

    private boolean storeCounts() throws IOException, RetentionException {
        orders.storeCounts();
        return false;
    }

    /** Ends the work. To be called before the node is closed. */
    @Override
    public void close() {
        var _ = daysWorker.stop();
        var _ = worker.stop();
    }
}
