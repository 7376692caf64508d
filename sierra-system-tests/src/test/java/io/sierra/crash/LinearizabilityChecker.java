package io.sierra.crash;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Checks that replies about the latest version of one stream or partition are linearizable.
 * Versions only grow, one at a time, so the history is linearizable exactly if no operation ended
 * before an operation that must precede it began.
 *
 * <p>Times come from {@link System#nanoTime}. Thread-safe.
 */
final class LinearizabilityChecker {
    /** Start time of an operation that may have taken effect at any time before its end. */
    static final long UNBOUNDED_START = Long.MIN_VALUE;

    private final String name;
    private final Queue<Operation> recorded = new ConcurrentLinkedQueue<>();

    /**
     * An operation that took effect at some instant between {@code begin} and {@code end}.
     *
     * @param version the version written, or observed as the latest
     * @param isWrite whether the operation wrote the version
     */
    private record Operation(long version, boolean isWrite, long begin, long end, String source) {
        @Override
        public String toString() {
            String since = begin == UNBOUNDED_START ? "" : "from " + begin / 1_000;
            return "%d %s %s to %d us".formatted(version, source, since, end / 1_000);
        }
    }

    LinearizabilityChecker(String name) {
        this.name = name;
    }

    /** Records an append first sent at {@code begin} and acknowledged at {@code end}. */
    void written(long version, long begin, long end, String source) {
        recorded.add(new Operation(version, true, begin, end, source));
    }

    /** Records a query that returned {@code version} as the latest; -1 means empty. */
    void observedLatest(long version, long begin, long end, String source) {
        recorded.add(new Operation(version, false, begin, end, source));
    }

    /** Records that a reader had received {@code version} by {@code end}. */
    void wasSeen(long version, long end, String source) {
        recorded.add(new Operation(version, false, UNBOUNDED_START, end, source));
    }

    /** Adds every linearizability violation to {@code problems}. */
    void check(List<String> problems) {
        List<Operation> operations = new ArrayList<>(recorded);
        operations.sort(
                Comparator.comparingLong(Operation::version).thenComparing(p -> !p.isWrite()));
        Operation before = null; // of all required predecessors, the last to begin
        for (int i = 0; i < operations.size(); ) {
            long version = operations.get(i).version();
            Operation latest = before;
            boolean isWritten = false;
            for (; i < operations.size() && operations.get(i).version() == version; i++) {
                Operation operation = operations.get(i);
                if (before != null && before.begin() > operation.end()) {
                    problems.add(name + ": " + before + ", but " + operation);
                }
                latest = laterOf(latest, operation);
                if (operation.isWrite()) {
                    if (isWritten) {
                        problems.add(
                                name + ": version " + version + " was given twice: " + operation);
                    }
                    isWritten = true;
                    before = latest;
                }
            }
            before = latest;
        }
    }

    private static Operation laterOf(@Nullable Operation one, Operation other) {
        return one == null || other.begin() > one.begin() ? other : one;
    }
}
