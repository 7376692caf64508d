package io.sierra.cluster.remote;

import io.sierra.storage.read.ScanRange;
import java.io.IOException;

/**
 * Finds how far another node's replica is committed, without asking a leader. A node rejects a read
 * whose bound exceeds its committed end, so a binary search with empty reads finds that end. For
 * example, if a node accepts the bound 12 and rejects 13, its end is 12. Blocks.
 */
public record RemoteCommitPositionFinder(RemoteReadManager remote) {
    /**
     * Raises the known end to a node's end; returns false if the node cannot serve the known end.
     */
    public boolean tryAdvanceEndFrom(int node, int partitionId) throws IOException {
        long end = remote.reader().watermark(partitionId);
        if (!serves(node, partitionId, end)) {
            return false;
        }
        long step = 1;
        for (; serves(node, partitionId, end + step); step *= 2) {
            end += step;
        }
        for (step /= 2; step > 0; step /= 2) {
            if (serves(node, partitionId, end + step)) {
                end += step;
            }
        }
        remote.onCommittedEnd(partitionId, end);
        return serves(node, partitionId, end); // an outage would have ended the search early
    }

    private boolean serves(int node, int partitionId, long end) throws IOException {
        ReadRequest request =
                new ReadRequest.PartitionEvents(
                        new ReadRequest.PartitionBound(partitionId, end),
                        ScanRange.ascending(end, end),
                        /* count= */ 1);
        return remote.client().ask(node, request) instanceof ReadResponse.Found;
    }
}
