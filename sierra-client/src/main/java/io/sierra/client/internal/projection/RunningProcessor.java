package io.sierra.client.internal.projection;

import io.sierra.client.Appended;
import io.sierra.client.MissedEventsException;
import io.sierra.client.Positions;
import io.sierra.client.Subscription.State;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.Causes;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.subscription.Follower;
import io.sierra.client.internal.subscription.Home;
import io.sierra.client.internal.subscription.Scope;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A running processor. It follows the partitions that this instance has, and hands their events to
 * a worker. Once a second a thread looks which partitions these are. That thread owns the state
 * here, and publishes what others ask for.
 */
public final class RunningProcessor extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long TICK_MILLIS = 1_000;
    private static final long IDLE_MILLIS = 10;

    /** Longest wait for an event in a partition that is now another instance's. */
    private static final long HANDOVER_MILLIS = 1_000;

    /** Pause between questions about the progress of another instance. */
    private static final long ASK_MILLIS = 50;

    /** Longest wait of a start for older releases to be told. */
    private static final long REGISTER_MILLIS = 5_000;

    private final Home home;
    private final Registration registration;
    private final Share share;
    private final Worker<?> worker;
    private final Thread thread;
    private final MemoryBudget memory = new MemoryBudget();
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Completes at the end, with the failure if there was one. */
    private final CompletableFuture<Optional<RuntimeException>> end = new CompletableFuture<>();

    /** The partitions of this instance. Only its thread changes them. */
    private final Map<Integer, PartitionWork> partitions = new ConcurrentHashMap<>();

    @Published private volatile View view = new View(Selections.NONE, null, "", 0);

    /** Ends of all partitions after some were opened; null once they were compared. */
    private @Nullable CompletableFuture<Positions> ends;

    /**
     * Answer to the last question for the lag, and when it was asked. Guarded by {@link #closing}.
     */
    private @Nullable CompletableFuture<Positions> latestEnds;

    private long askedNanos;

    private int failedTicks;

    /**
     * What other threads see of the processor.
     *
     * @param obstacle what keeps it from handling events; empty if nothing does
     * @param parked number of parked events of all instances
     */
    private record View(
            Selections selections, @Nullable Follower follower, String obstacle, int parked) {
        View withSelections(Selections present) {
            return new View(present, follower, obstacle, parked);
        }

        View withFollower(@Nullable Follower current) {
            return new View(selections, current, obstacle, parked);
        }

        View withObstacle(String reason) {
            return new View(selections, follower, reason, parked);
        }

        View withParked(int events) {
            return new View(selections, follower, obstacle, events);
        }
    }

    public RunningProcessor(Home home, Registration registration, Share share, Worker<?> worker) {
        this.home = home;
        this.registration = registration;
        this.share = share;
        this.worker = worker;
        this.thread = new Thread(this::run, "sierra-" + worker.lanes.name);
        thread.setDaemon(true);
    }

    /**
     * Starts, and returns when older releases no longer pass over the events of this one: the
     * program may append such events next.
     *
     * @param canRegister false: returns at once, because the selections are in a store that is away
     */
    public RunningProcessor begin(boolean canRegister) {
        home.subscriptions().add(this);
        thread.start();
        try {
            var unused =
                    firstAttempt.await(canRegister ? REGISTER_MILLIS : 0, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return this;
    }

    private void run() {
        RuntimeException failure = null;
        try {
            do {
                tick();
            } while (!closing.await(TICK_MILLIS, TimeUnit.MILLISECONDS));
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, name() + " has stopped because of an error", e);
            failure = Causes.unchecked(e);
        } catch (InterruptedException e) {
            // an interrupt is meant to end this thread
        }
        closing.countDown();
        try {
            finish();
        } catch (RuntimeException e) {
            failure = failure == null ? e : failure;
        } finally {
            home.subscriptions().remove(this);
            end.complete(Optional.ofNullable(failure));
        }
    }

    private void tick() {
        Follower current = view.follower();
        if (current != null && current.hasEnded()) {
            current.join(); // throws the reason
        }
        requireSameStore();
        try {
            if (!renewSelections()) {
                return;
            }
            if (renewPartitions()) {
                follow();
            }
            worker.onTick(partitions, parked -> view = view.withParked(parked));
            failedTicks = 0;
            view = view.withObstacle("");
        } catch (MissedEventsException e) {
            throw e;
        } catch (Exception e) {
            failedTicks++;
            view = view.withObstacle("positions: " + e);
            if (failedTicks == 2) { // one may be another instance's first second
                boolean isKnown = e instanceof UnavailableException; // the client tells of it
                LOG.log(
                        isKnown ? Level.DEBUG : Level.WARNING,
                        "{0} cannot load its checkpoints and will retry: {1}",
                        name(),
                        e);
            }
        }
    }

    /** Ends the processor if the store ends before its positions: it would miss new events. */
    private void requireSameStore() {
        CompletableFuture<Positions> answer = ends;
        if (answer == null || !answer.isDone()) {
            return;
        }
        ends = answer.isCompletedExceptionally() ? home.ends() : null;
        if (ends == null) {
            answer.join()
                    .next()
                    .forEach((partition, end) -> {
                        PartitionWork work = partitions.get(partition);
                        if (work != null && work.start > end) {
                            throw new IllegalStateException(
                                    "%s has handled %d events of partition %d, but the partition has only %d: check whether this is a different store or was restored from a backup"
                                            .formatted(name(), work.start, partition, end));
                        }
                    });
        }
    }

    /** Returns whether this release may handle events, which it does unless it is closed before. */
    private boolean renewSelections() throws Exception {
        while (closing.getCount() > 0) {
            Selections present;
            try {
                present = registration.renew();
            } finally {
                firstAttempt.countDown();
            }
            if (!present.equals(view.selections())) {
                adopt(present);
            }
            if (present.allow(registration.mine)) {
                return true;
            }
            view = view.withObstacle("the search for missed events");
            registration.check(present, closing);
        }
        return false;
    }

    /** Goes back to the stored positions: what was passed over since may be selected now. */
    private void adopt(Selections present) {
        unfollow();
        leave(Set.copyOf(partitions.keySet()), HANDOVER_MILLIS);
        if (present.exceed(registration.mine) && !knowsLess()) {
            LOG.log(
                    Level.INFO,
                    "{0} is pausing: another release of the application handles more event types or"
                            + " versions and takes over",
                    name());
        }
        view = view.withSelections(present);
    }

    private boolean knowsLess() {
        return view.selections().exceed(registration.mine);
    }

    /** Returns whether other events have to be followed. */
    private boolean renewPartitions() throws Exception {
        Set<Integer> mine = share.renew(knowsLess());
        Set<Integer> lost = new TreeSet<>();
        Set<Integer> added = new TreeSet<>(mine);
        partitions.forEach((partition, work) -> {
            if (mine.contains(partition) && !work.isClosed()) {
                added.remove(partition);
            } else {
                lost.add(partition);
            }
        });
        if (lost.isEmpty() && added.isEmpty()) {
            return view.follower() == null
                    || partitions.values().stream().anyMatch(PartitionWork::isSetBack);
        }
        unfollow();
        leave(lost, HANDOVER_MILLIS);
        if (!added.isEmpty()) {
            partitions.putAll(worker.open(added, view.selections(), memory));
            ends = home.ends();
        }
        return true;
    }

    /**
     * Leaves partitions to other instances, if possible after the events that are being handled.
     */
    private void leave(Set<Integer> lost, long patienceMillis) {
        List<PartitionWork> works = lost.stream().map(partitions::get).toList();
        works.forEach(PartitionWork::close);
        long start = System.nanoTime();
        try {
            while (!works.stream().allMatch(PartitionWork::isIdle)
                    && System.nanoTime() - start < patienceMillis * 1_000_000) {
                TimeUnit.MILLISECONDS.sleep(IDLE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (PartitionWork work : works) {
            if (work.isIdle()) { // else its transaction may hold the lock of the position
                worker.savePosition(work);
            }
            work.clear();
            partitions.remove(work.partition);
        }
    }

    private void follow() {
        unfollow();
        Map<Integer, Long> start = new TreeMap<>();
        partitions.forEach((partition, work) -> start.put(partition, work.startAgain()));
        if (!start.isEmpty()) {
            Selections selections = view.selections();
            Follower follower =
                    new Follower(
                            /* name= */ "",
                            home,
                            new Scope(null, 0, selections.prefix(), start.keySet()),
                            selections.names(),
                            new Positions(start),
                            this::onEvent,
                            caughtUp -> {});
            view = view.withFollower(follower.begin(this::onPosition));
        }
    }

    /** Ends the subscription, which makes this thread the receiver of all partitions. */
    private void unfollow() {
        Follower current = view.follower();
        if (current != null) {
            view = view.withFollower(null);
            memory.setOpen(true);
            current.closeAndJoin();
            memory.setOpen(false);
        }
    }

    private void onEvent(StoredEvent event) {
        PartitionWork work = partitions.get(event.partition());
        if (work != null && worker.takes(work, event) && work.add(event)) {
            worker.onEvent(work, event);
            memory.await();
        }
    }

    /** Moves past events that were not selected. */
    private void onPosition(int partition, long next) {
        PartitionWork work = partitions.get(partition);
        if (work != null) {
            work.skipTo(next);
        }
    }

    private void finish() {
        try {
            unfollow();
        } finally {
            worker.lanes.end();
            leave(Set.copyOf(partitions.keySet()), Long.MAX_VALUE / 1_000_000);
            try {
                registration.end(view.selections());
                worker.end();
                share.end();
            } catch (Exception e) {
                LOG.log(Level.DEBUG, "others take over when the lease ends", e);
            }
        }
    }

    @Override
    public State state() {
        if (end.isDone()) {
            return ended(end.join().orElse(null));
        }
        View seen = view;
        Follower current = seen.follower();
        String reason =
                seen.obstacle().isEmpty() ? worker.obstacle(partitions.values()) : seen.obstacle();
        if (!reason.isEmpty()) {
            return waiting(reason);
        }
        if (current == null) {
            return waiting(
                    knowsLess()
                            ? "another release of the application that handles more event types or"
                                    + " versions is running"
                            : "partitions");
        }
        return current.state();
    }

    @Override
    public Positions positions() {
        Map<Integer, Long> positions = new TreeMap<>();
        partitions.forEach((partition, work) -> {
            if (work.done() > 0) {
                positions.put(partition, work.done());
            }
        });
        return new Positions(positions);
    }

    @Override
    public boolean awaitPast(Appended appended, Duration patience) {
        long start = System.nanoTime();
        while (!isPast(appended)) {
            boolean isOver = System.nanoTime() - start > patience.toNanos();
            if (isOver || closing.getCount() == 0 || !awaitProgress(appended)) {
                return false;
            }
        }
        return true;
    }

    /** Waits for an event, or until it is time to ask again; returns false if interrupted. */
    private boolean awaitProgress(Appended appended) {
        PartitionWork work = partitions.get(appended.partition());
        try {
            if (work != null && isAllowed()) {
                work.awaitPast(appended.lastSequence(), TimeUnit.MILLISECONDS.toNanos(ASK_MILLIS));
            } else {
                TimeUnit.MILLISECONDS.sleep(ASK_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean isAllowed() {
        return view.selections().allow(registration.mine);
    }

    private boolean isPast(Appended appended) {
        if (!isAllowed()) {
            return false; // it may be a missed event
        }
        PartitionWork work = partitions.get(appended.partition());
        try {
            long done = work == null ? worker.position(appended.partition()) : work.done();
            return done > appended.lastSequence();
        } catch (Exception e) {
            return false;
        }
    }

    public String name() {
        return worker.lanes.name;
    }

    /** Number of events that are not handled yet; NaN if leaders do not answer within a second. */
    public double lagEvents() {
        Map<Integer, Long> ends = latestEnds();
        return ends == null
                ? Double.NaN
                : partitions.values().stream()
                        .mapToLong(work -> ends.getOrDefault(work.partition, 0L) - work.done())
                        .filter(events -> events > 0)
                        .sum();
    }

    /** Ends of all partitions, asked for once a second at most; null if leaders do not answer. */
    private @Nullable Map<Integer, Long> latestEnds() {
        CompletableFuture<Positions> answer;
        synchronized (closing) {
            long now = System.nanoTime();
            if (latestEnds == null || now - askedNanos > TICK_MILLIS * 1_000_000) {
                askedNanos = now;
                latestEnds = home.ends();
            }
            answer = latestEnds;
        }
        try {
            return answer.get(1, TimeUnit.SECONDS).next();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.log(Level.DEBUG, "{0} does not know its lag: {1}", name(), e);
        }
        return null;
    }

    /** Age of the oldest event that waits; NaN if there may be others that nobody knows. */
    public double lagMillis() {
        if (latestEnds() == null) {
            return Double.NaN;
        }
        long now = System.currentTimeMillis();
        return partitions.values().stream()
                .map(PartitionWork::waitingSince)
                .filter(Objects::nonNull)
                .mapToLong(time -> Math.max(0, now - time))
                .max()
                .orElse(0);
    }

    public double retries() {
        return worker.retries();
    }

    public double parked() {
        return view.parked();
    }

    @Override
    public void join() {
        join(end);
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
