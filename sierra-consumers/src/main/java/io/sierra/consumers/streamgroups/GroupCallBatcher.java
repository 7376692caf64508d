package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.consumers.streamgroups.StreamGroupMemoryBudget.Purpose;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes this node's commands for the consumer groups of one stream, and stores each batch of
 * them as one event. While one event is being appended, the commands for the next accumulate: group
 * commit without a timer.
 */
final class GroupCallBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCallBatcher.class);

    private static final int MAX_CALLS = 1024;

    /** Maximum number of entries to read ahead beyond what this node's consumers requested. */
    private static final long MAX_SPARE = 20_000;

    /** Maximum time that the thread waits for work. */
    static final long TICK_MILLIS = 5000;

    /** Idle time after which the node unloads the groups. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Time after a call during which the growth of other streams does not evict large state. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Node node;
    private final ConsumerClock clock;
    private final StreamId id;
    private final long maxDeliveries;
    private final long maxPending;
    private final StreamGroupMemoryBudget shared;
    private final GroupMemoryReservation memory;

    /** Tasks from other threads. Unbounded, because each connection limits its calls in flight. */
    private final BlockingQueue<Runnable> inbox = new LinkedBlockingQueue<>();

    /** Available while the stream's thread waits and has no calls. See {@link #whileWaiting}. */
    private final Semaphore waiting = new Semaphore(0);

    private final BlockedConsumerQueue blocked;
    private final List<CompletableFuture<List<GroupStatus>>> askedForStatus = new ArrayList<>();
    private List<GroupCall> calls = new ArrayList<>();
    private @Nullable LoadedConsumerGroups groups;
    private @Nullable CaughtUpGroupMarker drained;
    private long waitMillis = TICK_MILLIS;
    private long usedNanos;
    private boolean isClosed;
    private boolean isRetired;

    /** When a client last needed the groups. Other threads read this as a hint for eviction. */
    private long calledNanos;

    /** True if the next batch must see all committed events, as they may have freed memory. */
    private boolean mustAskLeader;

    /**
     * Counts the tasks from {@link #enqueue}, whose callers exclude each other. To any other
     * reader, the count is only a hint.
     */
    private long enqueuedTasks;

    private long finishedTasks;

    /**
     * Entries to read ahead: twice as many as other nodes recently took from this node's offers.
     */
    private long spare;

    @Published private volatile List<GroupStatus> lastStatus = List.of();

    /** A call and its planned request, which is null if the call needs none. */
    private record PlannedCall(GroupCall call, @Nullable GroupRequest request) {}

    /**
     * Takes over a reservation of {@link GroupHeapEstimator#STREAM_BYTES}, until {@link
     * #tryRetire}.
     */
    GroupCallBatcher(
            Node node,
            SubscriptionManager subscriptions,
            StreamId id,
            long maxDeliveries,
            long maxPending,
            StreamGroupMemoryBudget shared,
            ConsumerClock clock) {
        this.clock = clock;
        this.usedNanos = clock.nanoTime();
        this.calledNanos = usedNanos - RECENT_NANOS;
        this.shared = shared;
        this.memory = new GroupMemoryReservation(shared, id);
        this.node = node;
        this.id = id;
        this.maxDeliveries = maxDeliveries;
        this.maxPending = maxPending;
        this.blocked =
                new BlockedConsumerQueue(subscriptions, shared, () -> inbox.add(() -> {}), clock);
    }

    // ---- Any thread

    /** Queues a task that prevents {@link #tryRetire}. The caller must exclude that method. */
    private void enqueue(Runnable task) {
        enqueuedTasks++;
        inbox.add(() -> {
            finishedTasks++;
            task.run();
        });
    }

    StreamId id() {
        return id;
    }

    long calledNanos() {
        return calledNanos;
    }

    boolean hasBacklog() {
        return inbox.size() >= MAX_CALLS;
    }

    void submit(GroupCall call) {
        enqueue(() -> calls.add(call));
    }

    /** Queues calls that are planned in the same batch. */
    void submitAll(List<GroupCall> batch) {
        enqueue(() -> calls.addAll(batch));
    }

    void lineUp(BlockedConsumer waiter) {
        enqueue(() -> blocked.add(waiter));
    }

    /** Adds a blocked consumer without waking the thread. Returns false if that is not possible. */
    boolean tryLineUp(BlockedConsumer waiter) {
        Take take = waiter.take();
        return whileWaiting(() -> {
            CaughtUpGroupMarker known = drained;
            if (known != null && known.covers(take)) {
                return blocked.tryAdd(waiter, Long.MAX_VALUE);
            }
            LoadedConsumerGroups loaded = groups;
            StreamGroup group = loaded == null ? null : loaded.group(take.group());
            return loaded != null
                    && group != null
                    && blocked.tryAdd(waiter, loaded.readyMillis(group, take));
        });
    }

    /** Returns the stream's partition, or -1 if the stream is in use or has not been located. */
    int partitionIfIdle() {
        int[] partitionId = {-1};
        var _ =
                whileWaiting(() -> {
                    LoadedConsumerGroups known = groups;
                    partitionId[0] = known == null ? -1 : known.stream().partitionId();
                    return true;
                });
        return partitionId[0];
    }

    /**
     * Records a poll and returns true if the consumer exists and certainly has no entry to read.
     *
     * @param isLatest tests whether this node has all committed events of a partition
     */
    boolean pollIfEmpty(Take take, IntPredicate isLatest, long nowMillis) {
        return whileWaiting(() -> {
            CaughtUpGroupMarker known = drained;
            if (known == null || !known.covers(take) || !known.isCurrent(node)) {
                known = findDrained(take, nowMillis);
            }
            usedNanos = clock.nanoTime();
            calledNanos = usedNanos;
            return known != null
                    && isLatest.test(known.partitionId())
                    && known.group().onPoll(take.consumer(), nowMillis);
        });
    }

    private @Nullable CaughtUpGroupMarker findDrained(Take take, long nowMillis) {
        LoadedConsumerGroups loaded = groups;
        try {
            if (loaded == null || !loaded.isCurrent()) {
                return null;
            }
        } catch (IOException | RuntimeException _) {
            return null; // the stream's thread meets the same problem, and reports it
        }
        StreamGroup group = loaded.group(take.group());
        if (group == null || loaded.readyMillis(group, take) <= nowMillis) {
            return null;
        }
        GroupStreamView stream = loaded.stream();
        CaughtUpGroupMarker found =
                new CaughtUpGroupMarker(
                        take.group(), group, stream.partitionId(), stream.watermark());
        CaughtUpGroupMarker known = drained;
        if (known == null
                || known.covers(take)) { // groups that poll in turn do not displace each other
            drained = found;
        }
        return found;
    }

    /**
     * Runs an action on the calling thread while the stream's thread has nothing to do. A read of a
     * thousand streams would otherwise wake a thousand threads.
     *
     * @return the action's result, or false if the groups are in use
     */
    private boolean whileWaiting(BooleanSupplier action) {
        if (!waiting.tryAcquire()) {
            return false;
        }
        try {
            return !isClosed && enqueuedTasks == finishedTasks && action.getAsBoolean();
        } finally {
            waiting.release();
        }
    }

    /**
     * Unloads the groups if they are not in use and the purpose allows it. Blocked consumers keep
     * waiting, and the next event loads the groups again.
     *
     * @return true if the stream's thread is no longer needed either
     */
    boolean tryEvict(Purpose purpose) {
        return whileWaiting(() -> {
            LoadedConsumerGroups loaded = groups;
            if (loaded != null) {
                if ((purpose == Purpose.DELIVER || purpose == Purpose.CREATE)
                        && memory.isLarge(loaded.sizeBytes())
                        && clock.nanoTime() - calledNanos < RECENT_NANOS) {
                    return false; // streams that evict each other in turn would do little else
                }
                loaded.unload();
                drained = null;
                lastStatus = List.of();
            }
            if (purpose == Purpose.LOAD_URGENTLY) {
                blocked.fail(shared.tooManyBlocked());
            }
            blocked.removeFinished();
            return blocked.isEmpty();
        });
    }

    void tryRemoveFinishedWaiters() {
        var _ =
                whileWaiting(() -> {
                    blocked.removeFinished();
                    if (blocked.isEmpty()) {
                        blocked.stopWatching();
                    }
                    return true;
                });
    }

    /** Like {@link #tryRetire}, but from another thread, and whenever nothing is left to do. */
    boolean tryRetireEarly() {
        return whileWaiting(this::retire);
    }

    private boolean retire() {
        if (enqueuedTasks != finishedTasks || !calls.isEmpty() || !blocked.isEmpty()) {
            return false;
        }
        isClosed = true;
        isRetired = true;
        groups = null;
        blocked.stopWatching();
        memory.settle(0);
        shared.budget().release(GroupHeapEstimator.STREAM_BYTES);
        inbox.add(() -> {});
        return true;
    }

    /** Requests fresh statistics, without keeping the groups loaded or calling the leader. */
    CompletableFuture<List<GroupStatus>> askForStatus() {
        CompletableFuture<List<GroupStatus>> answer = new CompletableFuture<>();
        enqueue(() -> askedForStatus.add(answer));
        return answer;
    }

    List<GroupStatus> lastStatus() {
        return lastStatus;
    }

    void close() {
        inbox.add(() -> isClosed = true);
    }

    // ---- The thread of the stream

    boolean hasWork() {
        return !calls.isEmpty() || !inbox.isEmpty();
    }

    boolean isRetired() {
        return isRetired;
    }

    /** Frees all memory if the thread may exit. The caller must prevent concurrent submissions. */
    boolean tryRetire() {
        return isIdle() && retire();
    }

    boolean isIdle() {
        boolean isNeeded =
                groups != null && !isClosed && clock.nanoTime() - usedNanos < IDLE_TIMEOUT_NANOS;
        return !isNeeded && !hasWork() && blocked.isEmpty();
    }

    /** Waits for work, then processes one batch. */
    void work() {
        drainInbox();
        drained = null;
        if (isRetired) {
            return;
        }
        if (!calls.isEmpty() || !blocked.isEmpty()) {
            usedNanos = clock.nanoTime();
        }
        List<GroupCall> taken = calls;
        calls = new ArrayList<>();
        waitMillis = TICK_MILLIS;
        try {
            if (isClosed) {
                throw new CommandRejectedException(new Failure.ShuttingDown());
            }
            if (!taken.isEmpty() || !staysUnloaded()) {
                serve(taken);
            }
        } catch (IOException | RuntimeException | Error e) {
            String error = textOf(e);
            taken.forEach(call -> call.fail(error));
            blocked.fail(error);
        }
        LoadedConsumerGroups loaded = groups;
        if (loaded != null && loaded.stream().logEnd() == 0 && loaded.all().isEmpty()) {
            groups = null; // the stream may still be created under another partition key
        }
        loaded = groups;
        if (loaded == null || !loaded.isLoaded()) {
            lastStatus = List.of();
        }
        memory.settle(loaded == null ? 0 : loaded.sizeBytes());
        if (blocked.isEmpty()) {
            blocked.stopWatching();
        }
        askedForStatus.forEach(answer -> answer.complete(lastStatus));
        askedForStatus.clear();
    }

    /** Returns true if the groups are not loaded, and no blocked consumer needs them yet. */
    private boolean staysUnloaded() {
        LoadedConsumerGroups known = groups;
        if (known != null && known.isLoaded()) {
            return false;
        }
        blocked.removeFinished();
        long quietMillis = blocked.quietMillis(clock.millis());
        if (quietMillis > 0) {
            waitMillis = Math.min(quietMillis, TICK_MILLIS);
        }
        return quietMillis > 0;
    }

    private void drainInbox() {
        try {
            Runnable task = calls.isEmpty() ? awaitTask(waitMillis) : inbox.poll();
            while (task != null) {
                task.run();
                task = calls.size() < MAX_CALLS ? inbox.poll() : null;
            }
        } catch (InterruptedException _) {
            isClosed = true; // leave the interrupt flag clear: a read would close shared files
        }
    }

    private @Nullable Runnable awaitTask(long millis) throws InterruptedException {
        waiting.release();
        try {
            return inbox.poll(millis, TimeUnit.MILLISECONDS);
        } finally {
            waiting.acquireUninterruptibly();
        }
    }

    /** Serves calls and blocked consumers. On failure, {@code open} holds the unanswered calls. */
    private void serve(List<GroupCall> open) throws IOException {
        boolean isLatest =
                mustAskLeader
                        || node.cluster() == null
                        || open.stream().anyMatch(GroupCall::needsReadBarrier);
        mustAskLeader = false;
        boolean isCalled = !open.stream().allMatch(MonitoringCall.class::isInstance);
        if (isCalled) {
            calledNanos = usedNanos;
        }
        boolean mayEvict = isCalled || blocked.quietMillis(clock.millis()) <= 0;
        LoadedConsumerGroups loaded;
        try {
            loaded = load(isLatest, mayEvict);
        } catch (StateMemoryExceededException e) {
            if (mayEvict) {
                throw e;
            }
            open.forEach(call -> call.fail(e.text()));
            var _ = staysUnloaded(); // blocked consumers keep waiting
            return;
        }
        CallBatch round = new CallBatch(loaded);
        List<PlannedCall> plans = plan(round, open, isLatest);
        if (!isLatest
                && !open.isEmpty()
                && plans.stream().allMatch(plan -> plan.request() == null)) {
            // Without an append, this node may be stale.
            loaded = load(/* asksLeader= */ true, mayEvict);
            round = new CallBatch(loaded);
            plans = plan(round, open, /* isLatest= */ true);
        }
        open.clear();
        loaded.snapshotAndTrim(/* hasStored= */ execute(round, plans));
        if (!askedForStatus.isEmpty()) {
            lastStatus = loaded.status();
        }
        if (!blocked.isEmpty() && !plans.isEmpty()) {
            waitMillis = 0; // more entries may be ready for blocked consumers
        } else if (!blocked.isEmpty()) {
            waitMillis = Math.clamp(blocked.millisUntilDue(round), 1, TICK_MILLIS);
            blocked.watch(loaded.stream());
        }
    }

    private LoadedConsumerGroups load(boolean asksLeader, boolean mayEvict) throws IOException {
        LoadedConsumerGroups loaded = groups;
        if (loaded == null) {
            loaded = new LoadedConsumerGroups(node, id, maxDeliveries, maxPending, memory, clock);
            groups = loaded;
        }
        if (asksLeader) {
            loaded.stream().refreshFromLeader();
        }
        loaded.catchUp(mayEvict);
        memory.settle(loaded.sizeBytes());
        return loaded;
    }

    /** Plans blocked consumers, then calls. Leaves the planned calls in {@code open}. */
    private List<PlannedCall> plan(CallBatch round, List<GroupCall> open, boolean isLatest) {
        List<PlannedCall> plans = new ArrayList<>();
        blocked.serve(round, call -> plan(round, call, isLatest, plans));
        open.forEach(call -> plan(round, call, isLatest, plans));
        open.clear();
        plans.forEach(plan -> open.add(plan.call()));
        return plans;
    }

    private void plan(CallBatch round, GroupCall call, boolean isLatest, List<PlannedCall> plans) {
        try {
            GroupRequest request = call.planRequest(round);
            if (request != null) {
                round.add(request);
            }
            plans.add(new PlannedCall(call, request));
        } catch (StateMemoryExceededException e) {
            if (isLatest) {
                call.fail(e.text());
            } else {
                mustAskLeader = true;
                calls.add(call);
            }
        } catch (IOException | RuntimeException | Error e) {
            call.fail(textOf(e));
        }
    }

    /** Answers the calls or defers them to the next batch. Returns true if an event was stored. */
    private boolean execute(CallBatch round, List<PlannedCall> plans) {
        List<PlannedCall> changes = plans.stream().filter(plan -> plan.request() != null).toList();
        List<GroupCall> readOnlyCalls =
                plans.stream()
                        .filter(plan -> plan.request() == null)
                        .map(PlannedCall::call)
                        .toList();
        if (changes.isEmpty()) {
            readOnlyCalls.forEach(call -> answer(call, () -> call.reply(round)));
            return false;
        }
        List<GroupRequestResult> outcomes;
        try {
            outcomes = store(round, changes);
        } catch (IOException | RuntimeException | Error e) {
            String error = textOf(e);
            changes.forEach(plan -> plan.call().fail(error));
            calls.addAll(readOnlyCalls);
            return false;
        }
        for (int i = 0; i < changes.size(); i++) {
            GroupCall call = changes.get(i).call();
            GroupRequestResult outcome = outcomes.get(i);
            answer(
                    call,
                    () -> {
                        if (!UnknownOutcomeErrorMapper.afterAppend(
                                () -> call.reply(round, outcome))) {
                            calls.add(call);
                        }
                    });
        }
        // The append brought this node up to date, so plan the read-only calls again.
        CallBatch after = new CallBatch(round.groups());
        for (GroupCall call : readOnlyCalls) {
            answer(
                    call,
                    () -> {
                        if (call.planRequest(after) == null) {
                            call.reply(after);
                        } else {
                            calls.add(call);
                        }
                    });
        }
        return true;
    }

    /** Appends the requests, preceded by their entry offers; returns each request's outcome. */
    private List<GroupRequestResult> store(CallBatch round, List<PlannedCall> changes)
            throws IOException {
        List<GroupRequest> requests = new ArrayList<>(round.offers(spare));
        int offers = requests.size();
        changes.forEach(plan -> requests.add(Objects.requireNonNull(plan.request())));
        List<GroupRequestResult> outcomes = round.groups().store(round.nowMillis(), requests);
        for (GroupRequestResult offer : outcomes.subList(0, offers)) {
            spare = Math.max(spare * 7 / 8, Math.min(2 * offer.count(), MAX_SPARE));
        }
        return outcomes.subList(offers, outcomes.size());
    }

    private interface ReplyAction {
        void run() throws IOException;
    }

    private void answer(GroupCall call, ReplyAction answer) {
        try {
            answer.run();
        } catch (IOException | RuntimeException | Error e) {
            call.fail(textOf(e));
        }
    }

    /** Returns the error reply. After a bug, discards the groups so that they are reloaded. */
    private String textOf(Throwable problem) {
        if (problem instanceof CommandRejectedException rejection) {
            return rejection.errorReply();
        }
        if (problem instanceof StateMemoryExceededException noMemory) {
            return noMemory.text();
        }
        if (!(problem instanceof IOException)) {
            LOG.error(
                    "the groups of stream {} failed with an internal error, and will be reloaded",
                    id,
                    problem);
            groups = null;
        }
        return ErrorReplies.of(ReadExceptionMapper.toFailure(problem));
    }
}
