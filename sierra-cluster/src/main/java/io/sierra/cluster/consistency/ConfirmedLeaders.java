package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.TermReport;
import io.sierra.storage.concurrent.Published;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * What the terms in a set of {@link NodeReport}s prove about the leaders of all partitions (rule
 * B2). The result also holds for later reports with the same terms. Thread-safe.
 */
final class ConfirmedLeaders {
    /** By node. */
    private final Map<Integer, Long> termsIds = new HashMap<>();

    /** By node, the ids of the partitions that it leads, in the order of its ends. */
    private final Map<Integer, int[]> ledIds = new HashMap<>();

    private final boolean isComplete;

    /** By node, reports whose ends local readers have reached. */
    @Published private volatile Map<Integer, NodeReport> reached = Map.of();

    /** Waits for local readers; see {@link CommitVisibilityWaiter#whenReadable}. */
    @FunctionalInterface
    interface Readers {
        void whenReadable(int partitionId, long end, Runnable then);
    }

    ConfirmedLeaders(int partitionCount, Map<Integer, NodeReport> reports) {
        BitSet confirmed = new BitSet();
        boolean isAnyDeposed = false;
        for (Map.Entry<Integer, NodeReport> node : reports.entrySet()) {
            Map<Integer, TermReport> terms = node.getValue().terms();
            int[] ids =
                    terms.keySet().stream()
                            .filter(id -> Objects.requireNonNull(terms.get(id)).isFromLeader())
                            .mapToInt(id -> id)
                            .toArray();
            termsIds.put(node.getKey(), node.getValue().termsId());
            ledIds.put(node.getKey(), ids);
            for (int id : ids) {
                confirmed.set(id);
                TermReport leader = Objects.requireNonNull(terms.get(id));
                isAnyDeposed |= !TermReportQuorum.hasMajority(leader, reportsOf(id, reports));
            }
        }
        isComplete = !isAnyDeposed && confirmed.nextClearBit(0) >= partitionCount;
    }

    private static List<TermReport> reportsOf(int partitionId, Map<Integer, NodeReport> reports) {
        List<TermReport> found = new ArrayList<>();
        for (NodeReport node : reports.values()) {
            TermReport report = node.terms().get(partitionId);
            if (report != null) {
                found.add(report);
            }
        }
        return found;
    }

    /** Returns true if the reports come from the same nodes and have the same terms. */
    boolean appliesTo(Map<Integer, NodeReport> reports) {
        return reports.size() == termsIds.size()
                && reports.entrySet().stream()
                        .allMatch(node ->
                                Objects.equals(
                                        termsIds.get(node.getKey()), node.getValue().termsId()));
    }

    /** Returns true if the leaders' ends are the read indexes of all partitions. */
    boolean isComplete() {
        return isComplete;
    }

    /** Calls back once local readers have reached all ends. Examines only those that are new. */
    void whenReached(Map<Integer, NodeReport> reports, Readers readers, Runnable then) {
        AtomicInteger missing = new AtomicInteger(1);
        Runnable countDown =
                () -> {
                    if (missing.decrementAndGet() == 0) {
                        reached = reports;
                        then.run();
                    }
                };
        Map<Integer, NodeReport> earlier = reached;
        reports.forEach((node, report) -> {
            int[] ids = Objects.requireNonNull(ledIds.get(node));
            NodeReport before = earlier.get(node);
            for (int i = 0; i < ids.length; i++) {
                if (before == null || report.ends()[i] > before.ends()[i]) {
                    missing.incrementAndGet();
                    readers.whenReadable(ids[i], report.ends()[i], countDown);
                }
            }
        });
        countDown.run();
    }
}
