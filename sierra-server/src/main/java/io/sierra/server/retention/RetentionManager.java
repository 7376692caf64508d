package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.age.ClockJumpDetector;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the retention policies on one node, and runs the background tasks that delete events
 * according to them. No application event is deleted until the store's file format allows expired
 * events ({@link FormatFeatures#EXPIRED}), which setting the first policy enables. Methods are
 * thread-safe, and block unless stated otherwise.
 */
public final class RetentionManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionManager.class);

    /** Cooldown of a partition after {@code EVENTS} tombstones, in task intervals. */
    private static final int COUNT_COOLDOWN_INTERVALS = 30;

    /** Time between passes over the streams of consumer groups, in task intervals. */
    private static final int GROUP_TRIM_INTERVALS = 60;

    /** Maximum delay before this node's counts of expired events are stored for other nodes. */
    private static final long MAX_COUNT_DELAY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /**
     * Counts of expired events are stored at intervals of 1/10 of the policies' age, because
     * operators watch new policies most closely.
     */
    private static final int COUNT_DELAY_DIVISOR = 10;

    private final Node node;
    private final RetentionOptions options;
    private final ConsumerClock clock;
    private final PolicyStore policyStore;
    private final TombstoneWriter tombstoneWriter;
    private final CountRetentionTask countRetention;
    private final GroupStateHistoryTrimmer groupTrimmer;
    private final DeletedGroupCleaner groupCleaner;
    private final DeferredTrimQueue deferredTrims;
    private final DeadlineRecordCleaner deadlineCleaner;
    private final PeriodicTask mainTask;

    /** Enforces the {@code DAYS} policies. Null if the node has no segments. */
    private final @Nullable AgeRetentionTask timeRetention;

    /** Enforces the {@code IDLE} policies. Null if the node has no segments. */
    private final @Nullable IdleRetentionTask idleRetention;

    /** Policies by age have their own thread, because their steps can take long. */
    private final PeriodicTask timeTask;

    /** True once {@link #timeTask} has read the latest policies. Confined to that thread. */
    private boolean hasTimeTaskSynced;

    /** The last applied policies. Only {@link #mainTask} uses this field and the next two. */
    private @Nullable PolicySet appliedPolicies;

    private long appliedSinceNanos;
    private long countsStoredNanos;

    /** A deferred trim that a client has requested. */
    @FunctionalInterface
    public interface Wish {
        /** Returns the first stream version to keep. Called later, on a thread that may block. */
        long firstVersionToKeep() throws IOException;
    }

    /** Creates a service whose passes are scheduled by the clock of {@code groups}. */
    public RetentionManager(
            GroupManager groups, StreamGroupManager workers, RetentionOptions options) {
        this.node = groups.node();
        this.clock = groups.clock();
        this.options = options;
        this.policyStore = new PolicyStore(node);
        this.tombstoneWriter = new TombstoneWriter(node, policyStore);
        TrimPlanner trimPlanner = new TrimPlanner(node, workers);
        this.countRetention =
                new CountRetentionTask(
                        node,
                        tombstoneWriter,
                        trimPlanner,
                        options.pause().multipliedBy(COUNT_COOLDOWN_INTERVALS),
                        clock);
        this.groupTrimmer =
                new GroupStateHistoryTrimmer(
                        node,
                        tombstoneWriter,
                        trimPlanner,
                        options.pause().multipliedBy(GROUP_TRIM_INTERVALS),
                        clock);
        this.groupCleaner =
                new DeletedGroupCleaner(
                        node,
                        workers,
                        tombstoneWriter,
                        trimPlanner,
                        options.pause().multipliedBy(GROUP_TRIM_INTERVALS),
                        clock);
        this.mainTask = newTask("sierra-retention", options.pause(), this::step, this::storeCounts);
        this.deferredTrims = new DeferredTrimQueue(node, policyStore, tombstoneWriter, trimPlanner);
        this.timeTask =
                newTask("sierra-retention-days", options.pause(), this::stepDays, () -> false);
        this.deadlineCleaner =
                new DeadlineRecordCleaner(node, options.pause(), timeTask::throttle, clock);
        SegmentAges ages = node.storeStatus().segmentAges();
        this.timeRetention =
                ages == null
                        ? null
                        : new AgeRetentionTask(
                                node,
                                ages,
                                tombstoneWriter,
                                new TrimPlanner(node, workers),
                                timeTask::throttle);
        this.idleRetention =
                ages == null
                        ? null
                        : new IdleRetentionTask(
                                node,
                                ages,
                                tombstoneWriter,
                                new IdleStreamPlanner(groups, workers));
    }

    private static PeriodicTask newTask(
            String threadName,
            Duration interval,
            FailureCollector.Step step,
            FailureCollector.Step finalStep) {
        RetentionFailureLogger logger = new RetentionFailureLogger();
        return new PeriodicTask(
                threadName,
                interval,
                () -> logger.attempt(step),
                () -> {
                    var _ = logger.attempt(finalStep);
                });
    }

    /** Starts the background tasks. Call at most once. */
    public void start() {
        Cluster cluster = node.cluster();
        if (cluster != null) {
            cluster.onVisibilityRequest(this::onVisibilityRequest);
        }
        mainTask.start();
        timeTask.start();
    }

    /** Wakes the started tasks, as after a step of the clock. Completes when both are idle. */
    public CompletableFuture<Void> runDueWork() {
        return CompletableFuture.allOf(mainTask.runUntilIdle(), timeTask.runUntilIdle());
    }

    /** Sets a retention policy, replacing any policy with the same pattern. */
    public void setPolicy(RetentionPolicy rule, @Nullable String user)
            throws IOException, RetentionException {
        if (rule.keep() == RetentionPolicy.Keep.IDLE && !node.deliversTrims()) {
            throw new RetentionException(
                    new Failure.InvalidArgument(
                            "IDLE needs SierraDB 0.12.0 on every node: finish the upgrade, and"
                                    + " start any stopped node"));
        }
        change(SystemStreamKind.Names.RULE_SET, rules -> rules.with(rule), user);
        LOG.info(
                "retention policy for {} set to {}{}",
                rule.pattern(),
                rule.keep(),
                rule.count() == 0 ? "" : " " + rule.count());
    }

    /**
     * Removes the policy with this pattern. Its streams then follow the next shorter pattern.
     *
     * @throws RetentionException if no policy has the pattern, so that a typo does not silently
     *     leave events expiring
     */
    public void removePolicy(String pattern, @Nullable String user)
            throws IOException, RetentionException {
        if (policyStore.latest().rules().find(pattern) == null) {
            throw notFound(pattern);
        }
        change(SystemStreamKind.Names.RULE_REMOVED, rules -> rules.without(pattern), user);
        LOG.info("retention policy for {} removed", pattern);
    }

    private static RetentionException notFound(String pattern) {
        return new RetentionException(
                "NOTFOUND no retention policy has the pattern '%s': ERETAIN without arguments lists the policies"
                        .formatted(pattern));
    }

    private void change(String eventName, UnaryOperator<PolicySet> change, @Nullable String user)
            throws IOException, RetentionException {
        policyStore.change(eventName, state -> state.with(change.apply(state.rules())), user);
        int partitionId = policyStore.partitionId();
        Cluster cluster = node.cluster();
        if (cluster != null) {
            cluster.awaitVisibleOnAllNodes(partitionId, node.reader().watermark(partitionId));
        }
        onVisibilityRequest(partitionId);
    }

    /** Applies a policy change on this node before the change is acknowledged. */
    private void onVisibilityRequest(int partitionId) {
        if (partitionId == policyStore.partitionId() && hasFeature()) {
            try {
                var _ = policyStore.refresh();
            } catch (IOException | RetentionException e) {
                LOG.debug("cannot read the retention policies, will retry", e);
            }
            tombstoneWriter.awaitInFlight();
        }
    }

    /**
     * Returns the policies for streams that a user may read, sorted by pattern. Timestamps come
     * only from readable streams, but {@link RetentionPolicyReport#gone} counts all streams.
     */
    public List<RetentionPolicyReport> listPolicies(PolicyVisibility visibility)
            throws IOException, RetentionException {
        RetentionState state = policyStore.latest().plus(tombstoneWriter.unsavedCounts());
        boolean isCurrent = state.rules().all().isEmpty() || awaitOnlinePartitions() == null;
        List<RetentionPolicyReport> reports = new ArrayList<>();
        for (RetentionPolicy rule : state.rules().all()) {
            OptionalLong oldest =
                    isCurrent
                            ? OldestEventTimeEstimator.oldestMillis(
                                    node, state.rules(), rule, visibility)
                            : OptionalLong.empty();
            if (oldest.isPresent() || visibility.mayViewPattern(rule.pattern())) {
                reports.add(new RetentionPolicyReport(rule, state.expiredBy(rule), oldest));
            }
        }
        return reports;
    }

    /** Returns what {@link #setPolicy} would delete from the visible streams. Changes nothing. */
    public PolicyPreview previewSet(RetentionPolicy rule, PolicyVisibility visibility)
            throws IOException, RetentionException {
        PolicySet rules = policyStore.latest().rules();
        return currentDryRun(visibility).ofSetting(rules, rule);
    }

    /**
     * Returns what {@link #removePolicy} would delete from the visible streams. Changes nothing.
     */
    public PolicyPreview previewRemove(String pattern, PolicyVisibility visibility)
            throws IOException, RetentionException {
        PolicySet rules = policyStore.latest().rules();
        RetentionPolicy rule = rules.find(pattern);
        if (rule == null) {
            throw notFound(pattern);
        }
        PolicyPreview preview = currentDryRun(visibility).ofRemoving(rules, rule);
        if (preview.matched() == 0 && !visibility.mayViewPattern(pattern)) {
            throw notFound(pattern); // as in the list, a hidden policy does not exist
        }
        return preview;
    }

    private PolicyDryRun currentDryRun(PolicyVisibility visibility) throws RetentionException {
        Failure failure = awaitOnlinePartitions();
        if (failure != null) {
            throw new RetentionException(failure);
        }
        return new PolicyDryRun(node, visibility);
    }

    /** Blocks until the partitions that reports include are current; returns a failure, or null. */
    private @Nullable Failure awaitOnlinePartitions() {
        int[] online =
                Arrays.stream(node.partitionIds())
                        .filter(id -> node.failureOf(id) == null)
                        .toArray();
        return node.readBarrier(online).join();
    }

    /**
     * Returns what a policy would delete from the streams that a user may read. Changes nothing.
     */
    public String describeDeletionsBy(RetentionPolicy rule, PolicyVisibility visibility)
            throws IOException, RetentionException {
        if (!rule.keep().hasCount()) {
            return "no event would expire automatically";
        }
        PolicyPreview preview = previewSet(rule, visibility);
        return "%s%s of %s would expire%s"
                .formatted(
                        preview.isComplete() ? "" : "at least ",
                        pluralize(preview.events(), "event"),
                        pluralize(preview.streams(), "stream"),
                        switch (rule.keep()) {
                            case DAYS ->
                                    " once they are " + pluralize(rule.count(), "day") + " old";
                            case IDLE ->
                                    " once their stream has been idle for "
                                            + pluralize(rule.count(), "day");
                            case EVENTS, FOREVER, ASKED -> "";
                        });
    }

    private static String pluralize(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    /**
     * Requests a deferred trim, which runs once enough events justify a tombstone. Never blocks.
     *
     * @return false if the stream has no {@code ASKED} policy, in which case nothing is trimmed
     */
    public boolean requestTrim(StreamId streamId, PartitionKey key, Wish wish) {
        RetentionPolicy rule = policyStore.rules().of(streamId);
        boolean isAllowed = rule != null && rule.keep() == RetentionPolicy.Keep.ASKED;
        if (isAllowed) {
            deferredTrims.add(new StreamIdWithPartitionKey(streamId, key), wish);
        }
        return isAllowed;
    }

    /** Confirms that this node's clock is correct; see {@link ClockJumpDetector#confirmClock}. */
    public void confirmTime(long operatorMillis, boolean wasWrong)
            throws IOException, RetentionException {
        SegmentAges ages = node.storeStatus().segmentAges();
        try {
            if (ages != null) {
                ages.clockJumpDetector().confirmClock(operatorMillis, wasWrong);
            }
            DeadlineService deadlines = node.storeStatus().deadlineService();
            if (deadlines != null) {
                deadlines.confirmClock();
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
        return node.features().contains(FormatFeatures.EXPIRED);
    }

    private boolean step() throws IOException, RetentionException {
        if (!hasFeature()) {
            if (options.isEnabled()) {
                policyStore.change(
                        SystemStreamKind.Names.RETENTION_ENABLED, state -> state, /* user= */ null);
                return false;
            }
            FailureCollector failures = new FailureCollector();
            return trimGroups(policyStore.rules(), failures) || failures.throwIfAny();
        }
        PolicySet rules =
                (appliedPolicies == null ? policyStore.latest() : policyStore.refresh()).rules();
        long now = clock.nanoTime();
        if (!Objects.equals(rules, appliedPolicies)) {
            appliedPolicies = rules;
            appliedSinceNanos = now;
            countsStoredNanos = now;
        }
        FailureCollector failures = new FailureCollector();
        boolean hasMore = failures.attempt(() -> countRetention.step(rules));
        hasMore |= trimGroups(rules, failures);
        hasMore |= failures.attempt(deferredTrims::step);
        long countDelayNanos =
                Math.min((now - appliedSinceNanos) / COUNT_DELAY_DIVISOR, MAX_COUNT_DELAY_NANOS);
        if (now - countsStoredNanos >= Math.max(countDelayNanos, options.pause().toNanos())) {
            countsStoredNanos = now;
            hasMore |= failures.attempt(this::storeCounts);
        }
        return hasMore || failures.throwIfAny();
    }

    private boolean trimGroups(PolicySet rules, FailureCollector failures) {
        boolean hasMore = failures.attempt(() -> groupCleaner.step(rules));
        return failures.attempt(() -> groupTrimmer.step(rules)) || hasMore;
    }

    private boolean stepDays() throws IOException, RetentionException {
        deadlineCleaner.step();
        if (timeRetention == null || idleRetention == null || !hasFeature()) {
            return false;
        }
        RetentionState state = hasTimeTaskSynced ? policyStore.refresh() : policyStore.latest();
        hasTimeTaskSynced = true;
        PolicySet rules = state.rules();
        if (rules.all().stream().noneMatch(rule -> rule.keep().isByAge())) {
            Objects.requireNonNull(node.storeStatus().segmentAges()).clockJumpDetector().pause();
        }
        FailureCollector failures = new FailureCollector();
        boolean hasMore = failures.attempt(() -> timeRetention.step(rules));
        hasMore |= failures.attempt(() -> idleRetention.step(rules));
        return hasMore || failures.throwIfAny();
    }

    private boolean storeCounts() throws IOException, RetentionException {
        tombstoneWriter.storeCounts();
        return false;
    }

    /** Stops the background tasks. Call before closing the node. */
    @Override
    public void close() {
        var _ = timeTask.stop();
        var _ = mainTask.stop();
    }
}
