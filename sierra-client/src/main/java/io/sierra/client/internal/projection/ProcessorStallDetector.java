package io.sierra.client.internal.projection;

import io.sierra.client.internal.Published;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a processor is behind and makes no progress. One thread runs the checks, and any
 * thread may read the result. The monitor counts checks instead of measuring time, so a pause of
 * the whole process is no stall.
 */
final class ProcessorStallDetector {
    static final int PERIOD_SECONDS = 5;
    static final int STALLED_CHECKS = 6;

    private final Map<Integer, PartitionQueue> partitions;
    private final LongSupplier successes;
    private final LongSupplier ticks;
    private final Supplier<@Nullable Map<Integer, Long>> ends;
    private Map<Integer, Long> knownEnds = Map.of();

    @Published private volatile Backlog backlog = new Backlog(Map.of(), 0, -1, 0);

    /**
     * The state after the last progress.
     *
     * @param positions the handled positions of the partitions that were behind
     * @param checks the number of checks since then
     */
    private record Backlog(Map<Integer, Long> positions, long successes, long ticks, int checks) {}

    /**
     * Creates the monitor of one processor.
     *
     * @param successes counts the successful handler calls
     * @param ticks counts the rounds of the processor's thread
     * @param ends returns the end positions, or null if the store is unavailable
     */
    ProcessorStallDetector(
            Map<Integer, PartitionQueue> partitions,
            LongSupplier successes,
            LongSupplier ticks,
            Supplier<@Nullable Map<Integer, Long>> ends) {
        this.partitions = partitions;
        this.successes = successes;
        this.ticks = ticks;
        this.ends = ends;
    }

    /** Runs the check of one period. Returns true once for each stall. */
    boolean check() {
        Backlog last = backlog;
        backlog =
                hasProgressed(last)
                        ? new Backlog(
                                behind(), successes.getAsLong(), ticks.getAsLong(), /* checks= */ 0)
                        : new Backlog(
                                last.positions(),
                                last.successes(),
                                last.ticks(),
                                last.checks() + 1);
        return backlog.checks() == STALLED_CHECKS;
    }

    /** Without a known backlog, the processor must still look for new partitions and rewinds. */
    private boolean hasProgressed(Backlog last) {
        return successes.getAsLong() != last.successes()
                || (last.positions().isEmpty() && ticks.getAsLong() != last.ticks())
                || last.positions().entrySet().stream()
                        .anyMatch(position -> {
                            PartitionQueue queue = partitions.get(position.getKey());
                            return queue == null || queue.handledPosition() != position.getValue();
                        });
    }

    /** Prefers partitions with queued events, so that skipping elsewhere hides no stuck handler. */
    private Map<Integer, Long> behind() {
        Map<Integer, Long> all = new TreeMap<>();
        Map<Integer, Long> queued = new TreeMap<>();
        partitions.forEach((partition, queue) -> {
            long position = queue.handledPosition();
            all.put(partition, position);
            if (queue.waitingSince() != null && !queue.needsResubscribe()) {
                queued.put(partition, position);
            }
        });
        if (!queued.isEmpty() || all.isEmpty()) {
            return queued;
        }
        Map<Integer, Long> latest = ends.get();
        knownEnds = latest == null ? knownEnds : latest;
        all.entrySet().removeIf(at -> at.getValue() >= knownEnds.getOrDefault(at.getKey(), 0L));
        return all;
    }

    /** Describes the current stall, or returns an empty string if there is none. */
    String stall() {
        Backlog last = backlog;
        if (last.checks() < STALLED_CHECKS || hasProgressed(last)) {
            return "";
        }
        String cause =
                last.positions().keySet().stream()
                        .findFirst()
                        .map(partitions::get)
                        .map(queue ->
                                queue
                                        + (queue.waitingSince() == null
                                                ? " has not been received"
                                                : " has not been handled"))
                        .orElse("a call to the checkpoint store or the server has not returned");
        return "no progress for " + last.checks() * PERIOD_SECONDS + " seconds: " + cause;
    }
}
