package io.sierra.server.info;

import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.cluster.status.ReplicaLogGapReport.LogEnd;
import io.sierra.storage.segment.SequenceSet;
import io.sierra.storage.segment.SequenceSet.Range;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes and parses the fields of {@code INFO cluster} that say which events a node's replicas have
 * or lack: its {@link ReplicaLogGapReport}.
 */
public final class ReplicaInventoryFields {
    private static final Pattern SEARCH = Pattern.compile("(?m)^cluster_gap_search:(\\w+)");
    private static final Pattern GAPS = Pattern.compile("(?m)^cluster_gaps_(\\d+):(.*)$");
    private static final Pattern RANGE = Pattern.compile("(\\d+)-(\\d+)");
    private static final Pattern LOG_END =
            Pattern.compile(
                    "(?m)^cluster_log_end_(\\d+):term=(\\d+),end_sequence=(\\d+),committed_end=(\\d+)");
    private static final Pattern REPLACED =
            Pattern.compile("(?m)^cluster_replaced_nodes:([\\d+]+)");
    private static final String COMPLETE = "complete";

    private ReplicaInventoryFields() {}

    public static void write(ReplicaLogGapReport inventory, BiConsumer<String, String> out) {
        out.accept(
                "cluster_gap_search",
                inventory.gapSearch() == GapSearch.COMPLETE ? COMPLETE : "pending");
        inventory.gaps().forEach((id, gaps) -> out.accept("cluster_gaps_" + id, describe(gaps)));
        inventory
                .logEnds()
                .forEach((id, end) -> out.accept("cluster_log_end_" + id, describe(end)));
        if (!inventory.replacedNodes().isEmpty()) {
            out.accept(
                    "cluster_replaced_nodes",
                    ClusterInfoSection.indexes(inventory.replacedNodes()));
        }
    }

    private static String describe(SequenceSet gaps) {
        return gaps.ranges().stream()
                .map(range -> range.first() + "-" + (range.end() - 1))
                .collect(Collectors.joining("+"));
    }

    private static String describe(LogEnd end) {
        return "term=%d,end_sequence=%d,committed_end=%d"
                .formatted(end.term(), end.endSequence(), end.committedEnd());
    }

    public static ReplicaLogGapReport parse(String info) {
        Matcher search = SEARCH.matcher(info);
        if (!search.find()) {
            return ReplicaLogGapReport.PENDING;
        }
        Map<Integer, SequenceSet> gaps = new TreeMap<>();
        for (MatchResult field : GAPS.matcher(info).results().toList()) {
            gaps.put(Integer.valueOf(field.group(1)), rangesIn(field.group(2)));
        }
        Map<Integer, LogEnd> ends = new TreeMap<>();
        for (MatchResult field : LOG_END.matcher(info).results().toList()) {
            ends.put(
                    Integer.valueOf(field.group(1)),
                    new LogEnd(number(field, 2), number(field, 3), number(field, 4)));
        }
        return new ReplicaLogGapReport(
                search.group(1).equals(COMPLETE) ? GapSearch.COMPLETE : GapSearch.PENDING,
                gaps,
                ends,
                replacedNodesIn(info));
    }

    private static Set<Integer> replacedNodesIn(String info) {
        return REPLACED.matcher(info)
                .results()
                .flatMap(field -> Stream.of(field.group(1).split("\\+", -1)))
                .map(Integer::valueOf)
                .collect(Collectors.toSet());
    }

    private static SequenceSet rangesIn(String text) {
        return new SequenceSet(
                RANGE.matcher(text)
                        .results()
                        .map(range -> new Range(number(range, 1), number(range, 2) + 1))
                        .toList());
    }

    private static long number(MatchResult match, int group) {
        return Long.parseLong(match.group(group));
    }
}
