package io.sierra.server.info;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Whether a cluster is ready for the next step of a rolling restart, that is, whether any one node
 * can stop while all partitions keep accepting appends.
 *
 * @param reason why a restart is not safe, or empty if it is
 */
public record RestartReadiness(Answer answer, String reason) {
    /** The fewest replicas with which a partition keeps its quorum while one node restarts. */
    private static final int MIN_REPLICAS = 3;

    public enum Answer {
        READY("ready"),
        WAIT("wait"),
        /** A node is lagging, but may catch up soon. */
        LAGS("wait"),
        /** Waiting will not help: with so few replicas, any restart interrupts appends. */
        INTERRUPTS("interrupts"),
        /** Waiting will not help: a node cannot be reached with the tool's TLS setting. */
        UNKNOWN("unknown");

        private final String word;

        Answer(String word) {
            this.word = word;
        }

        public String label() {
            return word;
        }
    }

    /**
     * Ignores the lag of nodes with offline replicas, which {@link #withOfflineReplicaCheck}
     * covers.
     */
    static RestartReadiness seenBy(ClusterStatus status, ReplicaProblems problems) {
        RestartReadiness decided = decideLocally(status);
        if (decided != null) {
            return decided;
        }
        String obstacle = obstacleSeenBy(status, problems);
        if (!obstacle.isEmpty()) {
            return new RestartReadiness(Answer.WAIT, obstacle);
        }
        return lagInHeartbeats(status, status.nodes(), problems);
    }

    /** Checks the lag that {@code members} have last reported to the node of {@code status}. */
    private static RestartReadiness lagInHeartbeats(
            ClusterStatus status, List<ClusterStatus.Member> members, ReplicaProblems problems) {
        boolean isBlocked = !problems.reasonRestartIsUnsafe(status).isEmpty();
        for (ClusterStatus.Member member : members) {
            Long lag = member.lag();
            boolean isOffline = isBlocked && problems.hasOfflineReplica(member.index());
            if (member.canParticipate() && !isOffline && (lag == null || lag > 0)) {
                return new RestartReadiness(
                        Answer.LAGS,
                        (lag == null ? "the lag of node %d is not known" : "node %d lags")
                                .formatted(member.index()));
            }
        }
        return new RestartReadiness(Answer.READY, "");
    }

    /**
     * Evaluates readiness from the status reports of several nodes.
     *
     * @param before earlier reports; a node is caught up if it has all entries committed in them
     * @param now current reports, possibly the same; the first is from the node contacted first
     * @param unwritable the nodes that cannot write to their disks
     * @param contacts returns the address at which a node was contacted
     * @param rejections the errors of the nodes that rejected the status request
     * @param unverified the nodes that could not be asked without credentials; their heartbeats to
     *     the first node count instead
     * @param problems names the offline replicas, which are left to {@link
     *     #withOfflineReplicaCheck}
     */
    public static RestartReadiness of(
            List<ClusterStatus> before,
            List<ClusterStatus> now,
            Set<Integer> unwritable,
            Function<ClusterStatus.Member, NodeContactAddress> contacts,
            Map<Integer, String> rejections,
            Set<Integer> unverified,
            ReplicaProblems problems) {
        ClusterStatus firstReport = now.getFirst();
        RestartReadiness decided = decideLocally(firstReport);
        if (decided != null) {
            return decided;
        }
        Map<Integer, ClusterStatus> answers = new HashMap<>();
        now.forEach(answer -> answers.put(answer.nodeIndex(), answer));
        String ownObstacle = obstacleSeenBy(firstReport, problems);
        if (!ownObstacle.isEmpty()) {
            return new RestartReadiness(Answer.WAIT, ownObstacle);
        }
        Set<Integer> voters = new TreeSet<>();
        firstReport.partitions().forEach(partition -> voters.addAll(partition.voters()));
        Set<Integer> up = new ClusterHealth(firstReport).liveNodes();
        List<ClusterStatus.Member> unasked = new ArrayList<>();
        for (int node : voters) {
            ClusterStatus answer = answers.get(node);
            if (answer != null) {
                String obstacle = obstacleSeenBy(answer, problems);
                if (!obstacle.isEmpty()) {
                    return new RestartReadiness(Answer.WAIT, obstacle);
                }
            } else if (up.contains(node) && unverified.contains(node)) {
                unasked.add(ClusterNodes.get(firstReport, node));
            } else if (up.contains(node) && rejections.containsKey(node)) {
                return new RestartReadiness(
                        Answer.WAIT,
                        "node %d rejected the request: %s".formatted(node, rejections.get(node)));
            } else if (up.contains(node)) {
                NodeContactAddress contact = contacts.apply(ClusterNodes.get(firstReport, node));
                return contact.obstacle().isEmpty()
                        ? new RestartReadiness(
                                Answer.WAIT,
                                "node %d does not answer at %s".formatted(node, contact.address()))
                        : new RestartReadiness(
                                Answer.UNKNOWN, "node %d: %s".formatted(node, contact.obstacle()));
            }
            if (unwritable.contains(node) && !problems.hasCorruptReplicaOn(node)) {
                return new RestartReadiness(
                        Answer.WAIT, "node %d cannot write to its disk".formatted(node));
            }
        }
        RestartReadiness ofUnasked = lagInHeartbeats(firstReport, unasked, problems);
        return ofUnasked.answer == Answer.READY
                ? lagOf(before, firstReport, answers, problems)
                : ofUnasked;
    }

    /** Returns this result, unless an offline replica leaves a partition without a spare voter. */
    public RestartReadiness withOfflineReplicaCheck(
            ClusterStatus status, ReplicaProblems problems) {
        String obstacle = answer == Answer.READY ? problems.reasonRestartIsUnsafe(status) : "";
        return obstacle.isEmpty() ? this : new RestartReadiness(Answer.WAIT, obstacle);
    }

    /** Returns this result, unless a node reports an obstacle beside its cluster status. */
    public RestartReadiness withQuorumAndDuplicateCheck(
            QuorumReport quorums, boolean hasDuplicates) {
        List<Partition> stalled = quorums.partitionsWithoutQuorum();
        if (answer != Answer.READY || (stalled.isEmpty() && !hasDuplicates)) {
            return this;
        }
        return new RestartReadiness(
                Answer.WAIT,
                hasDuplicates
                        ? "a second process with the index of a node would replace that node"
                        : "partition %d has no quorum".formatted(stalled.getFirst().id()));
    }

    /** Returns the result if one node's status is enough to determine it, or else null. */
    private static @Nullable RestartReadiness decideLocally(ClusterStatus firstReport) {
        if (ClusterNodes.isFenced(firstReport)) {
            return new RestartReadiness(
                    Answer.WAIT, "node %d is fenced".formatted(firstReport.nodeIndex()));
        }
        if (!firstReport.waitsFor().isEmpty()) {
            return new RestartReadiness(Answer.WAIT, "the cluster has not formed yet");
        }
        return firstReport.replicationFactor() < MIN_REPLICAS
                ? new RestartReadiness(
                        Answer.INTERRUPTS,
                        "with fewer than 3 replicas, partitions reject appends while a node is"
                                + " down")
                : null;
    }

    private static String obstacleSeenBy(ClusterStatus answer, ReplicaProblems problems) {
        ClusterHealth health = new ClusterHealth(answer);
        if (!health.isServing()) {
            return "partition %d has no leader"
                    .formatted(health.leaderlessPartitions().getFirst().id());
        }
        if (!answer.conflicts().isEmpty()) {
            return "node %d has events that conflict with the other replicas"
                    .formatted(answer.nodeIndex());
        }
        for (Partition partition : answer.partitions()) {
            // A node learns the leader first. An offline replica may have lost its configuration.
            if (partition.voters().isEmpty()
                    && !problems.isOffline(answer.nodeIndex(), partition.id())) {
                return "node %d does not know the replicas of partition %d yet"
                        .formatted(answer.nodeIndex(), partition.id());
            }
        }
        List<Partition> critical = health.partitionsAtMinQuorum();
        if (critical.isEmpty()) {
            return "";
        }
        Partition first = critical.getFirst();
        return first.voters().stream()
                .filter(node -> !health.liveNodes().contains(node))
                .findFirst()
                .map(node ->
                        answer.nodes().stream().anyMatch(m -> m.index() == node && m.isUp())
                                ? "node %d is up but cannot take part in replication"
                                        .formatted(node)
                                : "node %d is down".formatted(node))
                .orElse("partition %d has too few replicas".formatted(first.id()));
    }

    private static RestartReadiness lagOf(
            List<ClusterStatus> before,
            ClusterStatus firstReport,
            Map<Integer, ClusterStatus> answers,
            ReplicaProblems problems) {
        Map<Integer, Long> confirmed = ReplicationLag.highestCommittedIndexes(before);
        for (Partition partition : firstReport.partitions()) {
            for (int node : partition.voters()) {
                ClusterStatus answer = answers.get(node);
                if (answer != null && !problems.isOffline(node, partition.id())) {
                    Partition replica = answer.partitions().get(partition.id());
                    // Uncommitted entries may be left over from an earlier leader.
                    long copied = Math.min(replica.lastIndex(), replica.committedIndex());
                    if (copied < confirmed.getOrDefault(partition.id(), 0L)) {
                        return new RestartReadiness(Answer.LAGS, "node %d lags".formatted(node));
                    }
                }
            }
        }
        return new RestartReadiness(Answer.READY, "");
    }

    /** Returns the status line, whose keyword scripts match on. */
    @Override
    public String toString() {
        return "restart: " + inWords();
    }

    String inWords() {
        return answer.word + (reason.isEmpty() ? "" : ", " + reason);
    }
}
