package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadFailures;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls for the groups of one stream on this node, and the work of their thread. While one
 * event is being appended, the calls for the next one gather: group commit without a timer.
 */
final class StreamQueue {
    private static final Logger LOG = LoggerFactory.getLogger(StreamQueue.class);

    /** Most calls that are taken in for one event. */
    private static final int MAX_CALLS = 1024;

    /** Most entries that are offered beyond those that this node wants. */
    private static final long MAX_SPARE = 20_000;

    /** Longest rest of the thread. */
    private static final long TICK_MILLIS = 5000;

    /** Time without calls after which the node forgets the groups. */
    private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Node node;
    private final StreamId id;
    private final long maxDeliveries;
    private final long maxPending;

    /** Tasks of other threads. Connections bound how many calls they have under way. */
    private final BlockingQueue<Runnable> inbox = new LinkedBlockingQueue<>();

    private final Line line;
    private final List<CompletableFuture<List<GroupStatus>>> askedForStatus = new ArrayList<>();
    private List<GroupCall> calls = new ArrayList<>();
    private @Nullable StoredGroups groups;
    private long restMillis = TICK_MILLIS;
    private long usedNanos = System.nanoTime();
    private boolean isClosed;

    /**
     * Entries that other nodes have lately taken between an offer's making and its turn, doubled.
     */
    private long spare;

    @Published private volatile List<GroupStatus> lastStatus = List.of();

    /** A call, and its request or null. */
    private record Planned(GroupCall call, @Nullable GroupRequest request) {}

    StreamQueue(Node node, StreamId id, long maxDeliveries, long maxPending) {
        this.node = node;
        this.id = id;
        this.maxDeliveries = maxDeliveries;
        this.maxPending = maxPending;
        this.line = new Line(node, () -> inbox.add(() -> {}));
    }

    // ---- Any thread

    void submit(GroupCall call) {
        inbox.add(() -> calls.add(call));
    }

    void lineUp(Waiter waiter) {
        inbox.add(() -> line.add(waiter));
    }

    /** Asks for the figures, which is no use of the groups and asks no leader. */
    CompletableFuture<List<GroupStatus>> askForStatus() {
        CompletableFuture<List<GroupStatus>> answer = new CompletableFuture<>();
        inbox.add(() -> askedForStatus.add(answer));
        return answer;
    }

    /** The figures when they were last asked for. */
    List<GroupStatus> lastStatus() {
        return lastStatus;
    }

    void close() {
        inbox.add(() -> isClosed = true);
    }

    // ---- The thread of the stream

    /** Whether the thread may end; no task may be added meanwhile. */
    boolean isOver() {
        boolean isNeeded =
                groups != null && !isClosed && System.nanoTime() - usedNanos < UNUSED_NANOS;
        return !isNeeded && calls.isEmpty() && line.isEmpty() && inbox.isEmpty();
    }

    /** Waits for work, and does a round of it. */
    void work() {
        takeIn();
        if (!calls.isEmpty() || !line.isEmpty()) {
            usedNanos = System.nanoTime();
        }
        List<GroupCall> taken = calls;
        calls = new ArrayList<>();
        restMillis = TICK_MILLIS;
        try {
            if (isClosed) {
                throw new RefusedException(new Failure.ShuttingDown());
            }
            serve(taken);
        } catch (IOException | RuntimeException | Error e) {
            String error = textOf(e);
            taken.forEach(call -> call.fail(error));
            line.fail(error);
        }
        StoredGroups loaded = groups;
        if (loaded != null && loaded.stream().logEnd() == 0 && loaded.all().isEmpty()) {
            groups = null; // the stream may yet begin under another partition key
        }
        if (line.isEmpty()) {
            line.rest();
        }
        askedForStatus.forEach(answer -> answer.complete(lastStatus));
        askedForStatus.clear();
    }

    private void takeIn() {
        try {
            Runnable task = inbox.poll(calls.isEmpty() ? restMillis : 0, TimeUnit.MILLISECONDS);
            while (task != null) {
                task.run();
                task = calls.size() < MAX_CALLS ? inbox.poll() : null;
            }
        } catch (InterruptedException _) {
            isClosed = true; // the flag stays down: a read would close files for all
        }
    }

    /** Serves calls and the line. If it throws, {@code open} has the calls without an answer. */
    private void serve(List<GroupCall> open) throws IOException {
        boolean isLatest = node.seesLatest() || open.stream().anyMatch(GroupCall::needsLatest);
        StoredGroups loaded = load(isLatest);
        Round round = new Round(loaded);
        List<Planned> plans = plan(round, open);
        if (!isLatest
                && !open.isEmpty()
                && plans.stream().allMatch(plan -> plan.request() == null)) {
            loaded = load(/* asksLeader= */ true); // no event of this node will show what it lacks
            round = new Round(loaded);
            plans = plan(round, open);
        }
        open.clear();
        loaded.keepLogShort(/* hasStored= */ carryOut(round, plans));
        if (!askedForStatus.isEmpty()) {
            lastStatus = loaded.status();
        }
        if (!line.isEmpty() && !plans.isEmpty()) {
            restMillis = 0; // there may be more for the line
        } else if (!line.isEmpty()) {
            restMillis = Math.clamp(line.millisUntilDue(round), 1, TICK_MILLIS);
            line.watch(loaded.stream());
        }
    }

    private StoredGroups load(boolean asksLeader) throws IOException {
        StoredGroups loaded = groups;
        if (loaded == null) {
            loaded = new StoredGroups(node, id, maxDeliveries, maxPending);
            groups = loaded;
        }
        if (asksLeader) {
            loaded.stream().findLatest();
        }
        loaded.catchUp();
        return loaded;
    }

    /**
     * Plans calls, the blocked workers first; {@code open} has those that are planned afterwards.
     */
    private List<Planned> plan(Round round, List<GroupCall> open) {
        List<Planned> plans = new ArrayList<>();
        line.serve(round, call -> plan(round, call, plans));
        open.forEach(call -> plan(round, call, plans));
        open.clear();
        plans.forEach(plan -> open.add(plan.call()));
        return plans;
    }

    private void plan(Round round, GroupCall call, List<Planned> plans) {
        try {
            GroupRequest request = call.plan(round);
            if (request != null) {
                round.add(request);
            }
            plans.add(new Planned(call, request));
        } catch (IOException | RuntimeException | Error e) {
            call.fail(textOf(e));
        }
    }

    /** Answers the calls or keeps them for the next round; returns whether an event was stored. */
    private boolean carryOut(Round round, List<Planned> plans) {
        List<Planned> changes = plans.stream().filter(plan -> plan.request() != null).toList();
        List<GroupCall> others =
                plans.stream().filter(plan -> plan.request() == null).map(Planned::call).toList();
        if (changes.isEmpty()) {
            others.forEach(call -> answer(call, () -> call.answer(round)));
            return false;
        }
        List<Outcome> outcomes;
        try {
            outcomes = store(round, changes);
        } catch (IOException | RuntimeException | Error e) {
            String error = textOf(e);
            changes.forEach(plan -> plan.call().fail(error));
            calls.addAll(others);
            return false;
        }
        for (int i = 0; i < changes.size(); i++) {
            GroupCall call = changes.get(i).call();
            Outcome outcome = outcomes.get(i);
            answer(
                    call,
                    () -> {
                        if (!call.answer(round, outcome)) {
                            calls.add(call);
                        }
                    });
        }
        // The event has shown all that was confirmed before it, which may change their plans.
        Round after = new Round(round.groups());
        for (GroupCall call : others) {
            answer(
                    call,
                    () -> {
                        if (call.plan(after) == null) {
                            call.answer(after);
                        } else {
                            calls.add(call);
                        }
                    });
        }
        return true;
    }

    /**
     * Stores the requests behind the offers for their takes; returns the outcomes of the former.
     */
    private List<Outcome> store(Round round, List<Planned> changes) throws IOException {
        List<GroupRequest> requests = new ArrayList<>(round.offers(spare));
        int offers = requests.size();
        changes.forEach(plan -> requests.add(Objects.requireNonNull(plan.request())));
        List<Outcome> outcomes = round.groups().store(round.nowMillis(), requests);
        for (Outcome offer : outcomes.subList(0, offers)) {
            spare = Math.max(spare * 7 / 8, Math.min(2 * offer.count(), MAX_SPARE));
        }
        return outcomes.subList(offers, outcomes.size());
    }

    private interface Answer {
        void give() throws IOException;
    }

    private void answer(GroupCall call, Answer answer) {
        try {
            answer.give();
        } catch (IOException | RuntimeException | Error e) {
            call.fail(textOf(e));
        }
    }

    /** Text of the error reply. After a defect the lists may be half changed, and are read anew. */
    private String textOf(Throwable problem) {
        if (problem instanceof RefusedException refusal) {
            return refusal.text();
        }
        if (!(problem instanceof IOException)) {
            LOG.error(
                    "the groups of stream {} failed with an internal error, and will be reloaded",
                    id,
                    problem);
            groups = null;
        }
        return ErrorReplies.of(ReadFailures.of(problem));
    }
}
