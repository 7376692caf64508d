package io.sierra.server.info;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Partition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Whether any one node of a cluster may be restarted while the others take all appends.
 *
 * @param reason why not; empty if it may
 */
public record NextRestart(Answer answer, String reason) {
    /** A partition with fewer copies needs each of them for a majority. */
    private static final int FEWEST_COPIES = 3;

    public enum Answer {
        READY("ready"),
        WAIT("wait"),
        /** Wait for a node that lags: it may catch up in a moment. */
        LAGS("wait"),
        /** Waiting does not help: partitions take no appends without one of their nodes. */
        INTERRUPTS("interrupts"),
        /** Waiting does not help either: a node cannot be asked in the protocol of the command. */
        UNKNOWN("unknown");

        private final String word;

        Answer(String word) {
            this.word = word;
        }

        /** The first word of the line that reports the answer. */
        public String word() {
            return word;
        }
    }

    /** The answer of one node, which knows the lag of the others from their heartbeats. */
    public static NextRestart seenBy(ClusterStatus status) {
        NextRestart never = withoutAsking(status);
        if (never != null) {
            return never;
        }
        String obstacle = obstacleSeenBy(status);
        if (!obstacle.isEmpty()) {
            return new NextRestart(Answer.WAIT, obstacle);
        }
        for (ClusterStatus.Member member : status.nodes()) {
            Long lag = member.lag();
            if (member.takesPart() && (lag == null || lag > 0)) {
                return new NextRestart(
                        Answer.LAGS,
                        (lag == null ? "the lag of node %d is not known" : "node %d lags")
                                .formatted(member.index()));
            }
        }
        return new NextRestart(Answer.READY, "");
    }

    /**
     * The answer from the status that several nodes report.
     *
     * @param before first reports: a node that has all entries confirmed then keeps up
     * @param now current reports, perhaps the same; it begins with the node that was asked first
     * @param unwritable nodes whose disks take no entries
     * @param contacts where the nodes were asked
     */
    public static NextRestart of(
            List<ClusterStatus> before,
            List<ClusterStatus> now,
            Set<Integer> unwritable,
            Function<ClusterStatus.Member, Contact> contacts) {
        return of(before, now, unwritable, contacts, Map.of());
    }

    /**
     * The same, if some nodes responded but rejected the request.
     *
     * @param rejections the error that each of these nodes returned
     */
    public static NextRestart of(
            List<ClusterStatus> before,
            List<ClusterStatus> now,
            Set<Integer> unwritable,
            Function<ClusterStatus.Member, Contact> contacts,
            Map<Integer, String> rejections) {
        ClusterStatus asked = now.getFirst();
        NextRestart never = withoutAsking(asked);
        if (never != null) {
            return never;
        }
        Map<Integer, ClusterStatus> answers = new HashMap<>();
        now.forEach(answer -> answers.put(answer.nodeIndex(), answer));
        Set<Integer> voters = new TreeSet<>();
        asked.partitions().forEach(partition -> voters.addAll(partition.voters()));
        Set<Integer> up = new ClusterHealth(asked).nodesUp();
        for (int node : voters) {
            ClusterStatus answer = answers.get(node);
            if (answer != null) {
                String obstacle = obstacleSeenBy(answer);
                if (!obstacle.isEmpty()) {
                    return new NextRestart(Answer.WAIT, obstacle);
                }
            } else if (up.contains(node) && rejections.containsKey(node)) {
                return new NextRestart(
                        Answer.WAIT,
                        "node %d rejected the request: %s".formatted(node, rejections.get(node)));
            } else if (up.contains(node)) {
                Contact contact = contacts.apply(asked.nodes().get(node));
                return contact.obstacle().isEmpty()
                        ? new NextRestart(
                                Answer.WAIT,
                                "node %d does not answer at %s".formatted(node, contact.address()))
                        : new NextRestart(
                                Answer.UNKNOWN, "node %d: %s".formatted(node, contact.obstacle()));
            }
            if (unwritable.contains(node)) {
                return new NextRestart(
                        Answer.WAIT, "node %d cannot write to its disk".formatted(node));
            }
        }
        return lagOf(before, asked, answers);
    }

    /** The answer that no other node can change; null if there is none. */
    private static @Nullable NextRestart withoutAsking(ClusterStatus asked) {
        if (!asked.waitsFor().isEmpty()) {
            return new NextRestart(Answer.WAIT, "the cluster has not formed yet");
        }
        return asked.replicationFactor() < FEWEST_COPIES
                ? new NextRestart(
                        Answer.INTERRUPTS,
                        "with fewer than 3 replicas, partitions reject appends while a node is"
                                + " down")
                : null;
    }

    private static String obstacleSeenBy(ClusterStatus answer) {
        ClusterHealth health = new ClusterHealth(answer);
        if (!health.isServing()) {
            return "partition %d has no leader".formatted(health.withoutLeader().getFirst().id());
        }
        if (!answer.conflicts().isEmpty()) {
            return "node %d has events that conflict with the other replicas"
                    .formatted(answer.nodeIndex());
        }
        List<Partition> critical = health.withoutSpareNode();
        if (critical.isEmpty()) {
            return "";
        }
        Partition first = critical.getFirst();
        return first.voters().stream()
                .filter(node -> !health.nodesUp().contains(node))
                .findFirst()
                .map(node ->
                        answer.nodes().stream().anyMatch(m -> m.index() == node && m.isUp())
                                ? "node %d is up but cannot take part in replication"
                                        .formatted(node)
                                : "node %d is down".formatted(node))
                .orElse("partition %d has too few replicas".formatted(first.id()));
    }

    private static NextRestart lagOf(
            List<ClusterStatus> before, ClusterStatus asked, Map<Integer, ClusterStatus> answers) {
        Map<Integer, Long> confirmed = Lag.confirmed(before);
        for (Partition partition : asked.partitions()) {
            for (int node : partition.voters()) {
                ClusterStatus answer = answers.get(node);
                if (answer != null) {
                    Partition copy = answer.partitions().get(partition.id());
                    // Entries not known to be confirmed may be left from an earlier leader.
                    long copied = Math.min(copy.lastIndex(), copy.confirmedIndex());
                    if (copied < confirmed.getOrDefault(partition.id(), 0L)) {
                        return new NextRestart(Answer.LAGS, "node %d lags".formatted(node));
                    }
                }
            }
        }
        return new NextRestart(Answer.READY, "");
    }

    /** A line for people, and for programs that look for the word. */
    @Override
    public String toString() {
        return "restart: " + inWords();
    }

    String inWords() {
        return answer.word + (reason.isEmpty() ? "" : ", " + reason);
    }

    /**
     * @deprecated Use the overload with contacts, and pass {@link Contact#plain}.
     */
    @Deprecated
    public static NextRestart of(
            List<ClusterStatus> before, List<ClusterStatus> now, Set<Integer> unwritable) {
        return of(before, now, unwritable, Contact::plain);
    }
}
