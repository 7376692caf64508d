package io.sierra.client;

import io.sierra.client.Following.Scope;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * a worker. Once a second a thread looks which partitions these are.
 */
final class RunningProcessor extends Subscription {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long TICK_MILLIS = 1_000;
    private static final long IDLE_MILLIS = 10;

    /** Longest wait for an event in a partition that is now another instance's. */
    private static final long HANDOVER_MILLIS = 1_000;

    /** Pause between questions about the progress of another instance. */
    private static final long ASK_MILLIS = 50;

    /** Longest wait of a start for older releases to be told. */
    private static final long REGISTER_MILLIS = 5_000;

    private final SierraClient client;
    private final Registration registration;
    private final Share share;
    private final Worker<?> worker;
    private final Thread thread;
    private final MemoryBudget memory = new MemoryBudget();
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final CountDownLatch closing = new CountDownLatch(1);
    private final CountDownLatch end = new CountDownLatch(1);

    /** The partitions of this instance. Only its thread changes them. */
    private final Map<Integer, PartitionWork> partitions = new ConcurrentHashMap<>();

    private volatile Selections selections = Selections.NONE; // only its thread changes them

    private volatile @Nullable Follower follower; // only its thread changes it

    /** Ends of all partitions after some were opened; null once they were compared. */
    private @Nullable CompletableFuture<Positions> ends;

    /**
     * Answer to the last question for the lag, and when it was asked. Guarded by {@link #closing}.
     */
    private @Nullable CompletableFuture<Positions> latestEnds;

    private long askedNanos;

    private int failedTicks;

    /** What keeps the processor from handling events; empty if nothing does. */
    private volatile String obstacle = "";

    private volatile @Nullable RuntimeException failure;

    RunningProcessor(
            SierraClient client, Registration registration, Share share, Worker<?> worker) {
        this.client = client;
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
    RunningProcessor begin(boolean canRegister) {
        client.register(this);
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
        try {
            do {
                tick();
            } while (!closing.await(TICK_MILLIS, TimeUnit.MILLISECONDS));
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, name() + " has ended", e);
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
            client.forget(this);
            end.countDown();
        }
    }

    private void tick() {
        Follower current = follower;
        if (current != null) {
            if (current.hasEnded()) {
                current.join(); // throws the reason
            }
            onPositions(current.positions());
        }
        requireSameStore();
        try {
            if (!renewSelections()) {
                return;
            }
            if (renewPartitions()) {
                follow();
            }
            worker.onTick(partitions);
            failedTicks = 0;
            obstacle = "";
        } catch (MissedEventsException e) {
            throw e;
        } catch (Exception e) {
            failedTicks++;
            obstacle = "positions: " + e;
            if (failedTicks == 2) { // one may be another instance's first second
                boolean isKnown = e instanceof UnavailableException; // the client tells of it
                LOG.log(
                        isKnown ? Level.DEBUG : Level.WARNING,
                        "{0} waits for its positions: {1}",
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
        ends = answer.isCompletedExceptionally() ? client.ends() : null;
        if (ends == null) {
            answer.join()
                    .next()
                    .forEach((partition, end) -> {
                        PartitionWork work = partitions.get(partition);
                        if (work != null && work.start > end) {
                            throw new IllegalStateException(
                                    "%s has handled %d events of partition %d, which has %d: is this another store, or an older copy?"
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
            if (!present.equals(selections)) {
                adopt(present);
            }
            if (present.allow(registration.mine)) {
                return true;
            }
            obstacle = "the search for missed events";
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
                    "{0} knows less than another release, and leaves the work to it",
                    name());
        }
        selections = present;
    }

    private boolean knowsLess() {
        return selections.exceed(registration.mine);
    }

    /** Returns whether other events have to be followed. */
    private boolean renewPartitions() throws Exception {
        Set<Integer> mine = share.renew(knowsLess());
        Set<Integer> lost = new TreeSet<>(partitions.keySet());
        lost.removeAll(mine);
        Set<Integer> added = new TreeSet<>(mine);
        added.removeAll(partitions.keySet());
        if (lost.isEmpty() && added.isEmpty()) {
            return follower == null
                    || partitions.values().stream().anyMatch(PartitionWork::isSetBack);
        }
        unfollow();
        leave(lost, HANDOVER_MILLIS);
        if (!added.isEmpty()) {
            partitions.putAll(worker.open(added, selections, memory));
            ends = client.ends();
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
            follower =
                    new Follower(
                                    /* name= */ "",
                                    client,
                                    new Scope(null, 0, selections.prefix(), start.keySet()),
                                    selections.names(),
                                    new Positions(start),
                                    this::onEvent,
                                    this::onPositions)
                            .begin();
        }
    }

    private void unfollow() {
        Follower current = follower;
        if (current != null) {
            follower = null;
            memory.setOpen(true);
            current.close();
            current.join();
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
    private void onPositions(Positions positions) {
        positions
                .next()
                .forEach((partition, next) -> {
                    PartitionWork work = partitions.get(partition);
                    if (work != null) {
                        work.skipTo(next);
                    }
                });
    }

    private void finish() {
        try {
            unfollow();
        } finally {
            worker.lanes.end();
            leave(Set.copyOf(partitions.keySet()), Long.MAX_VALUE / 1_000_000);
            try {
                registration.end(selections);
                worker.end();
                share.end();
            } catch (Exception e) {
                LOG.log(Level.DEBUG, "others take over when the lease ends", e);
            }
        }
    }

    @Override
    public State state() {
        if (end.getCount() == 0) {
            return State.ended(failure);
        }
        Follower current = follower;
        String reason = obstacle.isEmpty() ? worker.obstacle(partitions.values()) : obstacle;
        if (!reason.isEmpty()) {
            return State.waiting(reason);
        }
        if (current == null) {
            return State.waiting(
                    knowsLess() ? "the end of a release that knows more" : "partitions");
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
            if (isOver || closing.getCount() == 0 || !memory.awaitChange(ASK_MILLIS)) {
                return false;
            }
        }
        return true;
    }

    private boolean isPast(Appended appended) {
        if (!selections.allow(registration.mine)) {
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

    String name() {
        return worker.lanes.name;
    }

    /** Number of events that are not handled yet; NaN if leaders do not answer within a second. */
    double lagEvents() {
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
                latestEnds = client.ends();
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
    double lagMillis() {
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

    double retries() {
        return worker.retries();
    }

    double parked() {
        return worker.parked();
    }

    @Override
    public void join() {
        try {
            end.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        }
        RuntimeException thrown = failure;
        if (thrown != null) {
            throw thrown;
        }
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
