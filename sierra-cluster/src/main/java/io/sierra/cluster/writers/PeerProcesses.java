package io.sierra.cluster.writers;

import io.sierra.cluster.internal.DuplicateProcess;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.internal.NodeReport;
import io.sierra.cluster.membership.internal.NodeReport.Claim;
import io.sierra.cluster.membership.internal.NodeReport.Verdict;
import io.sierra.cluster.partition.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the other running processes, and chooses the one that represents each node index (rule
 * F4). The nodes exchange their evidence as {@link Claim}s, so that all make the same choice.
 * Confined to the {@link ClusterThread}.
 */
final class PeerProcesses {
    /** Time after which a choice is no longer due to the order in which handshakes arrived. */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Exceeds the time for which the failure detector keeps a dead process. */
    private static final long FAILURE_NANOS = TimeUnit.SECONDS.toNanos(6);

    private final Membership membership;
    private final ToIntFunction<Member> votes;
    private final LongSupplier nanoClock;

    /** By node index and process id. */
    private final Map<Integer, Map<Long, PeerProcess>> running = new TreeMap<>();

    private final Map<Integer, Choice> choices = new TreeMap<>();

    /** The chosen process of an index, whose disk has been the choice since the given time. */
    private record Choice(PeerProcess process, long sinceNanos) {}

    /** Creates an instance; {@code votes} counts the local replicas that list a voter. */
    PeerProcesses(Membership membership, ToIntFunction<Member> votes, LongSupplier nanoClock) {
        this.membership = membership;
        this.votes = votes;
        this.nanoClock = nanoClock;
    }

    void onHello(int node, long id, byte[] handshake, Hello hello, @Nullable NodeReport report) {
        Map<Long, PeerProcess> processes = running.computeIfAbsent(node, _ -> new TreeMap<>());
        PeerProcess before = processes.get(id);
        long connected = before == null ? nanoClock.getAsLong() : before.connectedNanos();
        processes.put(id, new PeerProcess(node, id, handshake, hello, report, connected));
    }

    void onGone(int node, long id) {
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

    boolean isFenced(int node) {
        PeerProcess chosen = chosen(node);
        return chosen != null && chosen.isFenced();
    }

    boolean isChosen(PeerProcess process) {
        PeerProcess chosen = chosen(process.node());
        return chosen != null && chosen.id() == process.id();
    }

    /** Returns the indexes of other nodes that several processes have. */
    List<Integer> contested() {
        return choices.keySet().stream().filter(node -> of(node).size() > 1).toList();
    }

    private List<PeerProcess> of(int node) {
        return List.copyOf(running.getOrDefault(node, Map.of()).values());
    }

    /** Chooses the process of another node anew; returns null if the node is down. */
    @Nullable PeerProcess choose(int node) {
        Map<Long, PeerProcess> newestByDisk = new TreeMap<>();
        of(node).forEach(process -> newestByDisk.put(process.hello().incarnation(), process));
        PeerProcess best =
                newestByDisk.values().stream()
                        .max(
                                Comparator.comparing(this::belongs)
                                        .thenComparingInt(this::totalVotes)
                                        .thenComparingLong(this::acceptances)
                                        .thenComparing(PeerProcesses::isServing)
                                        .thenComparingLong(it -> -it.hello().startedAtMillis()))
                        .orElse(null);
        Choice before = choices.remove(node);
        if (best != null) {
            long since =
                    before != null && before.process.member().equals(best.member())
                            ? before.sinceNanos
                            : nanoClock.getAsLong();
            choices.put(node, new Choice(best, since));
        }
        return best;
    }

    boolean belongs(PeerProcess process) {
        return membership.isMember(process.member(), process.hello());
    }

    private static boolean isServing(PeerProcess process) {
        return process.hello().clusterId() != null && !process.isFenced();
    }

    private int totalVotes(PeerProcess process) {
        return votes.applyAsInt(process.member()) + claimsOn(process).mapToInt(Claim::votes).sum();
    }

    private long acceptances(PeerProcess process) {
        return Stream.concat(Stream.of(verdictOn(process)), claimsOn(process).map(Claim::verdict))
                .filter(Verdict.ACCEPTED::equals)
                .count();
    }

    private Stream<Claim> claimsOn(PeerProcess process) {
        return members()
                .flatMap(member -> member.claims().stream())
                .filter(claim -> claim.isOf(process.node(), process.hello()));
    }

    private Verdict verdictOn(PeerProcess process) {
        Choice choice = choices.get(process.node());
        if (choice == null
                || !belongs(choice.process)
                || nanoClock.getAsLong() - choice.sinceNanos < SETTLE_NANOS) {
            return Verdict.OPEN;
        }
        return isChosen(process) ? Verdict.ACCEPTED : Verdict.REJECTED;
    }

    /** Returns this node's opinion of the processes that share an index. */
    List<Claim> claims() {
        return contested().stream()
                .flatMap(node -> of(node).stream())
                .map(process ->
                        new Claim(
                                process.node(),
                                process.hello().incarnation(),
                                process.hello().startedAtMillis(),
                                process.hello().address(),
                                votes.applyAsInt(process.member()),
                                verdictOn(process)))
                .toList();
    }

    /** Returns the excluded processes, but not the dead predecessor of a restarted process. */
    List<DuplicateProcess> duplicates() {
        List<DuplicateProcess> duplicates = new ArrayList<>();
        for (PeerProcess process : all().filter(it -> !isChosen(it)).toList()) {
            boolean isOldContest =
                    of(process.node()).stream()
                            .allMatch(it ->
                                    nanoClock.getAsLong() - it.connectedNanos() >= FAILURE_NANOS);
            if (process.isFenced() || isOldContest) {
                duplicates.add(
                        new DuplicateProcess(
                                process.node(),
                                process.hello().address(),
                                membership.isForeign(process.hello())));
            }
        }
        return duplicates;
    }
}
