package io.sierra.cluster.health;

import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks which version of the user list each node has, and so finds out whether this node's list is
 * current, even while the partition that stores the list has no quorum. The version is the number
 * of events in the stream {@code $users}, and travels in the {@link Heartbeat}.
 *
 * <p>A change is acknowledged only once a majority of the nodes has it. Any half of the nodes
 * includes one of that majority. So if half of the nodes had no later version at some time, this
 * node has all changes that were acknowledged before that time. Thread-safe.
 */
public final class UserListTracker {
    /** The version of a node that has not loaded the list. Such a node confirms nothing. */
    public static final long UNKNOWN = -1;

    /**
     * The version of a node that has a users file. Such a node agrees with every version, so that
     * it locks no client out.
     */
    public static final long UNTRACKED = -2;

    /** A shorter bound would let a few late heartbeats lock all users out. */
    private static final Duration MIN_BOUND = Duration.ofSeconds(2);

    private final int ownNode;
    private final Supplier<Set<Integer>> nodes;
    private final IntPredicate isReachable;
    private final Runnable sendHeartbeats;
    private final Duration bound;
    private final LongSupplier nanoClock;
    private final Map<Integer, Report> reports = new ConcurrentHashMap<>();

    /** The nodes whose heartbeat has arrived since they were last silent. */
    private final Set<Integer> reporting = ConcurrentHashMap.newKeySet();

    /** The latest time before which this node is known to have all acknowledged changes. */
    private final AtomicLong confirmedNanos;

    @Published private volatile long ownVersion = UNKNOWN;
    @Published private volatile long latestVersion = UNKNOWN;

    /** A node's version at {@code nanos} of this node's clock, or later. */
    private record Report(long version, long nanos) {}

    /**
     * Creates a tracker whose list is unconfirmed.
     *
     * @param nodes supplies the nodes of which majorities are formed
     * @param sendHeartbeats sends a heartbeat to all other nodes at once
     * @param bound how long a confirmation is valid
     */
    public UserListTracker(
            int ownNode,
            Supplier<Set<Integer>> nodes,
            IntPredicate isReachable,
            Runnable sendHeartbeats,
            Duration bound,
            LongSupplier nanoClock) {
        this.ownNode = ownNode;
        this.nodes = nodes;
        this.isReachable = isReachable;
        this.sendHeartbeats = sendHeartbeats;
        this.bound = bound.compareTo(MIN_BOUND) < 0 ? MIN_BOUND : bound;
        this.nanoClock = nanoClock;
        this.confirmedNanos = new AtomicLong(nanoClock.getAsLong() - this.bound.toNanos());
    }

    public Duration maxStaleness() {
        return bound;
    }

    public long ownVersion() {
        return ownVersion;
    }

    /** Returns the latest version that any node reports. */
    public long latestVersion() {
        return latestVersion;
    }

    /** Tells all nodes the version that this node applies, and would apply after a restart. */
    public void announce(long version) {
        ownVersion = version;
        sendHeartbeats.run();
    }

    /**
     * Records the version in a heartbeat.
     *
     * @param ageNanos the longest time that can have passed since the heartbeat was sent
     */
    public void onHeartbeat(int node, long version, long ageNanos) {
        long sentNanos = nanoClock.getAsLong() - Math.min(ageNanos, bound.toNanos());
        put(node, new Report(version, sentNanos));
        reporting.add(node);
    }

    private synchronized void put(int node, Report report) {
        reports.put(node, report);
        latestVersion = reports.values().stream().mapToLong(Report::version).max().orElseThrow();
    }

    /** Confirms this node's list as far as the reports allow. Call several times per second. */
    public void onTick() {
        reporting.removeIf(isReachable.negate()::test);
        long now = nanoClock.getAsLong();
        long version = ownVersion;
        if (version < 0) {
            return;
        }
        put(ownNode, new Report(version, now));
        Set<Integer> all = nodes.get();
        all.stream()
                .map(node -> reports.getOrDefault(node, new Report(UNKNOWN, now)))
                .filter(report -> report.version != UNKNOWN && report.version <= version)
                .sorted(Comparator.comparingLong(report -> now - report.nanos))
                .skip(Math.max(0, all.size() - 1) / 2)
                .findFirst()
                .ifPresent(oldestOfHalf -> confirm(oldestOfHalf.nanos));
    }

    /**
     * Call before a read barrier on the list's partition starts. Run the result once the barrier
     * has succeeded and this node has applied the list.
     */
    public Runnable beginBarrierConfirmation() {
        long startNanos = nanoClock.getAsLong();
        return () -> confirm(startNanos);
    }

    private void confirm(long nanos) {
        confirmedNanos.updateAndGet(earlier -> nanos - earlier > 0 ? nanos : earlier);
    }

    /** Returns true if this node has all changes that were acknowledged more than a bound ago. */
    public boolean isConfirmed() {
        return ageNanos() < bound.toNanos();
    }

    /** Returns true if a node's events can arrive again, but its version has not arrived yet. */
    public boolean isAwaitingVersionReport() {
        return nodes.get().stream()
                .anyMatch(node ->
                        node != ownNode && isReachable.test(node) && !reporting.contains(node));
    }

    /** Returns true if the heartbeats have failed to confirm the list for half of the bound. */
    public boolean needsBarrier() {
        return ageNanos() > bound.toNanos() / 2;
    }

    private long ageNanos() {
        return nanoClock.getAsLong() - confirmedNanos.get();
    }

    /** Returns true if this node hears a majority of the nodes that has at least this version. */
    public boolean isKnownToMajority(long version) {
        Set<Integer> all = nodes.get();
        return 2 * all.stream().filter(node -> has(node, version)).count() > all.size();
    }

    private boolean has(int node, long version) {
        if (node == ownNode) {
            return ownVersion >= version;
        }
        Report report = reports.get(node);
        return report != null
                && isReachable.test(node)
                && (report.version >= version || report.version == UNTRACKED);
    }
}
