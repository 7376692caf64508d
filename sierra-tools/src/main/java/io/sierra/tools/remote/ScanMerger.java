package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.resources.HeapBudgetPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Reads several partitions from a server and merges their events by time, in the same order as the
 * server's feed ({@code EFEED}).
 */
public final class ScanMerger {
    /** Selects the events of a page. Receives each event once, in the order of its scan. */
    public interface Receiver {
        List<RespValue.Dictionary> select(ExportScanSpec scan, List<RespValue.Dictionary> page)
                throws IOException;

        /**
         * Returns the action for a selected event's turn in the merge. Work is cheaper now, while
         * the event is in the CPU cache.
         */
        ScanCursor.Delivery prepare(RespValue.Dictionary event) throws IOException;

        /** Reports the number of positions that a page has passed, even if no event matched. */
        default void onAdvance(long positions) {}

        default void onEnd(ExportScanSpec scan) throws IOException {}
    }

    private ScanMerger() {}

    /** Reads the scans. Returns false if the user may not read the order within a millisecond. */
    public static boolean merge(
            List<ExportScanSpec> scans, ReconnectingClient link, Receiver receiver)
            throws IOException {
        boolean readsFractions =
                scans.size() > 1 && SubMillisecondTimestampReader.arePermitted(link);
        long maxBytes = HeapBudgetPlan.CURRENT.heapBytes() / 8 / scans.size();
        List<ScanCursor> cursors =
                scans.stream()
                        .map(scan -> new ScanCursor(scan, link, receiver, maxBytes, readsFractions))
                        .toList();
        long[] times = new long[scans.size()];
        PriorityQueue<Integer> heads =
                new PriorityQueue<>((a, b) ->
                        times[a] == times[b] ? a.compareTo(b) : Long.compare(times[a], times[b]));
        int opened = 0;
        while (opened < scans.size() || !heads.isEmpty()) {
            boolean isOpen = opened == scans.size();
            int index = isOpen ? heads.remove() : opened++;
            if (isOpen) {
                cursors.get(index).deliverNext();
            }
            boolean readsPage = cursors.get(index).isBufferEmpty();
            if (cursors.get(index).hasNext()) {
                times[index] = cursors.get(index).sortNanos();
                heads.add(index);
            } else {
                receiver.onEnd(scans.get(index));
            }
            if (readsPage && opened == scans.size()) {
                link.prefetch(commandsOfNextPages(cursors));
            }
            cursors.get(index).prepare();
        }
        return readsFractions || scans.size() == 1;
    }

    /**
     * Returns the commands of the two pages that the merge needs next. With only one, the server
     * would be idle while the merge parses that page.
     */
    private static List<List<Object>> commandsOfNextPages(List<ScanCursor> cursors) {
        List<ScanCursor> others = new ArrayList<>(cursors);
        List<List<Object>> commands = new ArrayList<>();
        for (int page = 0; page < 2 && !others.isEmpty(); page++) {
            ScanCursor next =
                    Collections.min(others, Comparator.comparingLong(ScanCursor::refillNanos));
            others.remove(next);
            commands.addAll(next.nextCommands());
        }
        return commands;
    }
}
