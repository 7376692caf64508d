package io.sierra.cluster.manager;

import io.sierra.cluster.health.HeartbeatMonitor;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.NodeHealthReport.Claim;
import io.sierra.cluster.membership.NodeHealthReport.Verdict;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.status.DuplicateNodeProcess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the server processes that are connected to this node. If several claim the same node
 * index, chooses the one that counts as the member (rule F4). The nodes exchange their evidence as
 * {@link Claim}s, so that all make the same choice. Confined to the {@link ClusterThread}.
 */
public final class PeerProcessRegistry {
    /** Time after which a choice is no longer due to the order in which handshakes arrived. */
    public static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Time that a member has for a restart before a rejected process may replace it. */
    public static final long RESTART_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Exceeds the time for which the failure detector keeps a dead process. */
    private static final long FAILURE_NANOS = TimeUnit.SECONDS.toNanos(6);

    private final Membership membership;
    private final ToIntFunction<Member> votes;
    private final HeartbeatMonitor heartbeats;
    private final LongSupplier nanoClock;

    /** By node index and process id. */
    private final Map<Integer, Map<Long, PeerProcess>> running = new TreeMap<>();

    private final Map<Integer, Choice> choices = new TreeMap<>();

    /** By process id, when the process was last rejected in favor of a member that was heard. */
    private final Map<Long, Long> rejectedNanos = new HashMap<>();

    /** The chosen process of an index, whose disk has been the choice since the given time. */
    private record Choice(PeerProcess process, long sinceNanos) {}

    /** Creates an instance; {@code votes} counts the local replicas that list a voter. */
    PeerProcessRegistry(
            Membership membership,
            ToIntFunction<Member> votes,
            HeartbeatMonitor heartbeats,
            LongSupplier nanoClock) {
        this.membership = membership;
        this.votes = votes;
        this.heartbeats = heartbeats;
        this.nanoClock = nanoClock;
    }

    void onHello(int node, long id, byte[] handshake, Handshake hello, NodeHealthReport report) {
        Map<Long, PeerProcess> processes = running.computeIfAbsent(node, _ -> new TreeMap<>());
        PeerProcess before = processes.get(id);
        long connected = before == null ? nanoClock.getAsLong() : before.connectedNanos();
        processes.put(id, new PeerProcess(node, id, handshake, hello, report, connected));
    }

    void onGone(int node, long id) {
        rejectedNanos.remove(id);
        running.computeIfPresent(
                node,
                (_, processes) -> {
                    processes.remove(id);
                    return processes.isEmpty() ? null : processes;
                });
    }

    Stream<PeerProcess> all() {
        return running.values().stream().flatMap(processes -> processes.values().stream());
    }

    private List<PeerProcess> of(int node) {
        return List.copyOf(running.getOrDefault(node, Map.of()).values());
    }

    /** Returns the chosen processes that belong to this node's cluster. */
    Stream<PeerProcess> members() {
        return choices.values().stream()
                .map(Choice::process)
                .filter(process -> membership.isMember(process.node()));
    }

    @Nullable PeerProcess chosen(int node) {
        Choice choice = choices.get(node);
        return choice == null ? null : choice.process;
    }

    boolean isChosen(PeerProcess process) {
        PeerProcess chosen = chosen(process.node());
        return chosen != null && chosen.id() == process.id();
    }

    boolean belongs(PeerProcess process) {
        return membership.clusterIdentity().canJoin(process.node(), process.hello());
    }

    /** Returns the indexes of other nodes that an excluded process has. */
    List<Integer> contested() {
        return all().filter(it -> !isChosen(it) && it.node() != membership.identity().nodeIndex())
                .map(PeerProcess::node)
                .distinct()
                .toList();
    }

    /**
     * Returns the cluster that this empty node should join, or null. A fenced node may be the only
     * remaining node, but also a leftover that has answered first.
     */
    @Nullable UUID clusterToJoin() {
        UUID serving = membership.clusterToJoin(node -> isChosen(node, it -> !it.isFenced()));
        return serving != null
                ? serving
                : membership.clusterToJoin(
                        node -> isChosen(node, it -> hasPassed(SETTLE_NANOS, it.connectedNanos())));
    }

    private boolean isChosen(int node, Predicate<PeerProcess> condition) {
        PeerProcess chosen = chosen(node);
        return chosen != null && condition.test(chosen);
    }

    // ---- Choosing

    /** Chooses the process of another node anew; returns null if the node is down. */
    @Nullable PeerProcess choose(int node) {
        forgetPredecessor(node);
        PeerProcess best =
                of(node).stream().allMatch(this::isOutvoted)
                        ? null
                        : of(node).stream().max(preference()).orElseThrow();
        Choice before = choices.remove(node);
        if (best == null) {
            return null;
        }
        long now = nanoClock.getAsLong();
        boolean isSameDisk = before != null && before.process.member().equals(best.member());
        choices.put(node, new Choice(best, before != null && isSameDisk ? before.sinceNanos : now));
        rejectedNanos.remove(best.id());
        for (PeerProcess rival : of(node)) {
            if (verdictOn(rival) == Verdict.REJECTED
                    && heartbeats.isReachableSince(node, rival.connectedNanos())) {
                rejectedNanos.put(rival.id(), now);
            }
        }
        return best;
    }

    /** Drops a silent process at once if its disk has started again at another address. */
    private void forgetPredecessor(int node) {
        PeerProcess chosen = chosen(node);
        if (chosen != null
                && verdictOn(chosen) == Verdict.ACCEPTED
                && !heartbeats.isReachable(node)
                && of(node).stream()
                        .anyMatch(it ->
                                it.id() > chosen.id()
                                        && it.member().equals(chosen.member())
                                        && !it.isFenced()
                                        && !isBarred(it))) {
            onGone(node, chosen.id());
        }
    }

    private Comparator<PeerProcess> preference() {
        return Comparator.comparing(this::belongs)
                .thenComparingInt(it -> totalVotes(it.member()))
                .thenComparingLong(it -> count(Verdict.ACCEPTED, it))
                .thenComparing(it -> it.hello().clusterId() != null && !it.isFenced())
                .thenComparingLong(it -> -it.hello().startedAtMillis());
    }

    /** Sums the votes of a disk on all members. Copies of a disk have equal votes. */
    private int totalVotes(Member disk) {
        int total = votes.applyAsInt(disk);
        for (PeerProcess member : members().toList()) {
            total +=
                    member.report().claims().stream()
                            .filter(it ->
                                    it.node() == disk.node() && it.disk() == disk.incarnation())
                            .mapToInt(Claim::votes)
                            .max()
                            .orElse(0);
        }
        return total;
    }

    /** Returns true if the member is restarting, or only this node has lost its link to it. */
    private boolean isOutvoted(PeerProcess process) {
        return belongs(process)
                && count(Verdict.REJECTED, process) > count(Verdict.ACCEPTED, process);
    }

    private long count(Verdict verdict, PeerProcess process) {
        return Stream.concat(Stream.of(verdictOn(process)), claimsOn(process).map(Claim::verdict))
                .filter(verdict::equals)
                .count();
    }

    private Stream<Claim> claimsOn(PeerProcess process) {
        return members()
                .flatMap(member -> member.report().claims().stream())
                .filter(claim -> claim.refersTo(process.node(), process.hello()));
    }

    private Verdict verdictOn(PeerProcess process) {
        Choice choice = choices.get(process.node());
        if (choice != null
                && of(process.node()).stream().anyMatch(this::isChosen)
                && belongs(choice.process)
                && hasPassed(SETTLE_NANOS, choice.sinceNanos)) {
            return isChosen(process) ? Verdict.ACCEPTED : Verdict.REJECTED;
        }
        return isBarred(process) ? Verdict.REJECTED : Verdict.OPEN;
    }

    private boolean isBarred(PeerProcess process) {
        Long rejected = rejectedNanos.get(process.id());
        return rejected != null && !hasPassed(RESTART_NANOS, rejected);
    }

    private boolean hasPassed(long durationNanos, long sinceNanos) {
        return nanoClock.getAsLong() - sinceNanos >= durationNanos;
    }

    // ---- Reporting

    /** Returns this node's opinion of the processes with a contested index. */
    List<Claim> claims() {
        List<Claim> claims = new ArrayList<>();
        for (int node : contested()) {
            Handshake member = membership.handshakeOf(node);
            for (PeerProcess process : of(node)) {
                claims.add(
                        new Claim(
                                node,
                                process.hello().incarnation(),
                                process.hello().startedAtMillis(),
                                member == null ? "" : member.address(),
                                votes.applyAsInt(process.member()),
                                verdictOn(process)));
            }
        }
        return claims;
    }

    /** Returns the excluded processes, but not the dead predecessor of a restarted process. */
    List<DuplicateNodeProcess> duplicates() {
        return all().filter(it -> !isChosen(it) && (it.isFenced() || isLastingContest(it.node())))
                .map(it ->
                        new DuplicateNodeProcess(
                                it.node(),
                                it.hello().address(),
                                membership.clusterIdentity().isFromOtherCluster(it.hello())))
                .toList();
    }

    private boolean isLastingContest(int node) {
        return of(node).stream().allMatch(it -> hasPassed(FAILURE_NANOS, it.connectedNanos()));
    }
}
