package io.sierra.server.cli.transfer.internal.remote;

import io.sierra.storage.internal.HeapPlan;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Merges the scans of partitions by time, in the order of the feed. */
public final class ScanMerger {
    public interface Receiver extends ScanCursor.Selector {

        default void onEnd(ExportScanSpec scan) throws IOException {}
    }

    private ScanMerger() {}

    /** Reads the scans. Returns false if the user may not read the order within a millisecond. */
    public static boolean merge(
            List<ExportScanSpec> scans, ReconnectingClient link, Receiver receiver)
            throws IOException {
        boolean readsFractions = scans.size() > 1 && StoredFractions.arePermitted(link);
        long maxBytes = HeapPlan.CURRENT.heapBytes() / 8 / scans.size();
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
                Collections.min(cursors, Comparator.comparingLong(ScanCursor::refillNanos))
                        .prefetch();
            }
            cursors.get(index).prepare();
        }
        return readsFractions || scans.size() == 1;
    }
}
