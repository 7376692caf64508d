package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.healing.HealingStatus.Remedy;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node's report that some of its replicas are corrupt or offline, with the suggested remedy. The
 * node sends it to the other nodes in its handshake.
 *
 * @param partitions the ids of the partitions whose replicas are offline, possibly none
 * @param remedy the name of a {@link Remedy} in lower case, or {@link #UNKNOWN}. Later releases may
 *     send other names.
 */
public record ReplicaFaultReport(
        @JsonProperty("node") int node,
        @JsonProperty("partitions") List<Integer> partitions,
        @JsonProperty("remedy") String remedy,
        @JsonProperty("detail") String detail) {
    /** The remedy of replicas that are offline for another cause. */
    public static final String UNKNOWN = "unknown";

    private static final int MAX_DETAIL_CHARS = 400;

    /** Returns at most one problem for each remedy, which bounds the size of a handshake. */
    public static List<ReplicaFaultReport> summarize(int node, HealingStatus status) {
        Map<Remedy, List<HealingStatus.Problem>> byRemedy = new EnumMap<>(Remedy.class);
        for (HealingStatus.Problem problem : status.problems()) {
            byRemedy.computeIfAbsent(problem.remedy(), _ -> new ArrayList<>()).add(problem);
        }
        return byRemedy.values().stream().map(problems -> merge(node, problems)).toList();
    }

    private static ReplicaFaultReport merge(int node, List<HealingStatus.Problem> problems) {
        String detail = problems.getFirst().detail();
        if (detail.length() > MAX_DETAIL_CHARS) {
            detail = detail.substring(0, MAX_DETAIL_CHARS) + "...";
        }
        if (problems.size() > 1) {
            detail += " (and %d more)".formatted(problems.size() - 1);
        }
        List<Integer> partitions =
                problems.stream()
                        .flatMap(problem -> problem.partitionIds().stream())
                        .distinct()
                        .sorted()
                        .toList();
        return new ReplicaFaultReport(
                node, partitions, nameOf(problems.getFirst().remedy()), detail);
    }

    public static String nameOf(Remedy remedy) {
        return remedy.name().toLowerCase(Locale.ROOT);
    }

    public Optional<Remedy> knownRemedy() {
        return Stream.of(Remedy.values()).filter(it -> nameOf(it).equals(remedy)).findFirst();
    }
}
