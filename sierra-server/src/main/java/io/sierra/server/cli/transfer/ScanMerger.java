package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.internal.HeapPlan;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Merges the scans of partitions by time, in the order of the feed. */
final class ScanMerger {
    interface Receiver extends ScanCursor.Selector {
        void onEvent(RespValue.Dictionary event) throws IOException;

        default void onEnd(ExportScanSpec scan) throws IOException {}
    }

    private ScanMerger() {}

    /** Reads the scans. Returns false if the user may not read the order within a millisecond. */
    static boolean merge(List<ExportScanSpec> scans, ReconnectingClient link, Receiver receiver)
            throws IOException {
        boolean readsFractions = scans.size() > 1 && StoredFractions.arePermitted(link);
        long maxBytes = HeapPlan.CURRENT.heapBytes() / 8 / scans.size();
        List<ScanCursor> cursors =
                scans.stream()
                        .map(scan -> new ScanCursor(scan, link, receiver, maxBytes, readsFractions))
                        .toList();
        PriorityQueue<Integer> heads =
                new PriorityQueue<>(
                        Comparator.<Integer>comparingLong(i -> cursors.get(i).sortNanos())
                                .thenComparingInt(i -> i));
        int opened = 0;
        while (opened < scans.size() || !heads.isEmpty()) {
            boolean isOpen = opened == scans.size();
            int index = isOpen ? heads.remove() : opened++;
            RespValue.Dictionary event = isOpen ? cursors.get(index).take() : null;
            if (event != null) {
                receiver.onEvent(event);
            }
            if (cursors.get(index).hasNext()) {
                heads.add(index);
            } else {
                receiver.onEnd(scans.get(index));
            }
        }
        return readsFractions || scans.size() == 1;
    }
}
