package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The current health of a server process, which it sends to the other nodes with its handshake:
 * whether it is fenced (barred from serving), and which of its replicas are offline, corrupt or
 * without a quorum.
 *
 * @param fence why the process is fenced; empty if it is not
 * @param hasQuorum whether a majority of the voters of any local replica is running, fenced or not
 * @param offline the partitions whose local replicas cannot store entries
 * @param withoutQuorum by partition id, the local replicas that can neither hear nor elect a leader
 * @param claims the other processes that share an index; empty while the sender is fenced
 */
public record NodeHealthReport(
        @JsonProperty("fence") String fence,
        @JsonProperty("has_quorum") boolean hasQuorum,
        @JsonProperty("offline") Set<Integer> offline,
        @JsonProperty("without_quorum") Map<Integer, QuorumState> withoutQuorum,
        @JsonProperty("claims") List<Claim> claims,
        @JsonProperty("corruption") List<ReplicaFaultReport> corruption) {

    /** The report of a process that has just started. */
    public static final NodeHealthReport NONE =
            new NodeHealthReport("", false, Set.of(), Map.of(), List.of(), List.of());

    /** Returns the sender's corruption, followed by its other offline replicas. */
    public List<ReplicaFaultReport> replicaFaults(int sender) {
        List<ReplicaFaultReport> problems = new ArrayList<>(corruption);
        Set<Integer> unexplained = new TreeSet<>(offline);
        problems.forEach(problem -> problem.partitions().forEach(unexplained::remove));
        if (!unexplained.isEmpty()) {
            problems.add(
                    new ReplicaFaultReport(
                            sender, List.copyOf(unexplained), ReplicaFaultReport.UNKNOWN, ""));
        }
        return problems;
    }

    /**
     * The sender's opinion of one of several processes that have the same index.
     *
     * @param disk identifies the process, together with {@code startedAtMillis}
     * @param memberAddress the address of the process that the sender has chosen last
     * @param votes the number of the sender's replicas that list the disk as a voter
     */
    public record Claim(
            @JsonProperty("node") int node,
            @JsonProperty("disk") long disk,
            @JsonProperty("started_at_millis") long startedAtMillis,
            @JsonProperty("member_address") String memberAddress,
            @JsonProperty("votes") int votes,
            @JsonProperty("verdict") Verdict verdict) {

        public boolean refersTo(int index, Handshake process) {
            return node == index
                    && disk == process.incarnation()
                    && startedAtMillis == process.startedAtMillis();
        }
    }

    /** Whether the sender treats a process as the member. */
    public enum Verdict {
        /** The sender may not have heard from all processes yet. */
        OPEN,
        ACCEPTED,
        REJECTED
    }
}
