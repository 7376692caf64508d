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
 * Runs a processor: subscribes to the partitions assigned to this instance and passes their events
 * to a worker. A dedicated thread renews the assignment once a second. That thread owns the state
 * of this class, and publishes a {@link View} for other threads.
 */
public final class RunningProcessor extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long TICK_MILLIS = 1_000;
    private static final long IDLE_MILLIS = 10;

    /** How long to wait for running handlers in a partition that was reassigned. */
    private static final long HANDOVER_MILLIS = 1_000;

    /** The interval for polling the checkpoint of another instance. */
    private static final long ASK_MILLIS = 50;

    /** How long startup waits for this release's selection to be registered. */
    private static final long REGISTER_MILLIS = 5_000;

    private final Home home;
    private final Registration registration;
    private final Share share;
    private final Worker<?> worker;
    private final Thread thread;
    private final MemoryBudget memory = new MemoryBudget();
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Completes when the processor ends, with the failure if there was one. */
    private final CompletableFuture<Optional<RuntimeException>> end = new CompletableFuture<>();

    /** The partitions assigned to this instance. Changed only by the processor's thread. */
    private final Map<Integer, PartitionWork> partitions = new ConcurrentHashMap<>();

    @Published private volatile View view = new View(Selections.NONE, null, "", 0);

    /**
     * The partitions' end positions, requested after a partition is opened; null once validated.
     */
    private @Nullable CompletableFuture<Positions> ends;

    /** The end positions cached for the lag metrics. Guarded by {@link #closing}. */
    private @Nullable CompletableFuture<Positions> latestEnds;

    private long askedNanos;

    private int failedTicks;

    /**
     * The state that is visible to other threads.
     *
     * @param obstacle why events are not being handled; empty if they are
     * @param parked the number of parked events across all instances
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
     * Starts the processor and waits until its selection is registered. From then on, older
     * releases no longer skip its events, so the application may append them.
     *
     * @param canRegister false to return immediately, because the checkpoint store is unavailable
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
            // an interrupt stops the processor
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
            current.join(); // rethrows the subscription's failure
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
            if (failedTicks == 2) { // one failure may be a race with another instance's startup
                boolean isKnown = e instanceof UnavailableException; // already logged
                LOG.log(
                        isKnown ? Level.DEBUG : Level.WARNING,
                        "{0} cannot load its checkpoints and will retry: {1}",
                        name(),
                        e);
            }
        }
    }

    /**
     * Fails if a checkpoint is beyond the end of its partition, since new events would be missed.
     */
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

    /**
     * Returns true once this release may handle events, or false if the processor is closed first.
     */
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

    /**
     * Restarts from the stored checkpoints, since the new selections may include skipped events.
     */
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

    /** Renews the partition assignment; returns true if the processor must resubscribe. */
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

    /** Releases partitions, waiting up to the timeout for their running handlers. */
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
            if (work.isIdle()) { // a running transaction may hold the checkpoint's lock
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

    /** Advances past events that the subscription filtered out. */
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

    /** Waits for progress or for one polling interval. Returns false if interrupted. */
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
            return false; // the event may turn out to be a missed event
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

    /** Returns the number of unhandled events, or NaN if the leaders do not reply in a second. */
    public double lagEvents() {
        Map<Integer, Long> ends = latestEnds();
        return ends == null
                ? Double.NaN
                : partitions.values().stream()
                        .mapToLong(work -> ends.getOrDefault(work.partition, 0L) - work.done())
                        .filter(events -> events > 0)
                        .sum();
    }

    /** Returns the end positions, cached for a second, or null if the leaders do not reply. */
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

    /** Returns the age of the oldest unhandled event, or NaN if the leaders do not reply. */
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
