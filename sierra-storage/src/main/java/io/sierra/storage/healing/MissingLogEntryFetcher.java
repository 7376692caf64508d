package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the missing log entries of one partition from other replicas, newest first, and accepts
 * only the entries that it can verify.
 */
final class MissingLogEntryFetcher {
    private final HealingDonors donors;
    private final int partitionId;
    private final FetchedEntryTombstoneApplier tombstones;

    /** The rest of the last reply. */
    private final Deque<EncodedEntry> received = new ArrayDeque<>();

    private int lastDonor = -1;

    interface Verifier {
        boolean accepts(EncodedEntry entry) throws IOException;
    }

    MissingLogEntryFetcher(HealableBucket bucket, HealingDonors donors, int partitionId) {
        this.donors = donors;
        this.partitionId = partitionId;
        this.tombstones = new FetchedEntryTombstoneApplier(bucket, partitionId);
    }

    /**
     * Returns the entry that ends at a position.
     *
     * @param previous the nearest earlier position that is probably intact
     */
    EncodedEntry fetch(Position end, Position previous) throws IOException {
        EncodedEntry entry = received.pollFirst();
        if (entry == null || !endsAt(entry, end)) {
            long first = previous.lastLogIndex() + 1;
            var request =
                    new HealingDonors.Request(partitionId, end.lastLogIndex(), end.digest(), first);
            entry = askAll(request, offered -> endsAt(offered, end));
        }
        if (entry == null) {
            long firstMissing = Math.min(previous.nextSequence(), end.nextSequence());
            var missing = new StoreCheckFinding.Loss(partitionId, firstMissing, end.nextSequence());
            throw new HealingException(
                    Remedy.REPAIR,
                    "no other replica has log entry %d; missing: %s"
                            .formatted(end.lastLogIndex(), missing));
        }
        return entry.kind() == FrameKind.GONE
                ? EncodedEntry.ofExpiredRange(
                        entry.decodeRange()
                                .withEnd(end.lastLogIndex(), end.nextSequence(), end.digest()))
                : entry;
    }

    /**
     * Returns true if an entry ends at a position of the local hash chain. An expired run may
     * extend beyond the position, as a run of entries 5 to 9 does for entry 7. The run has no
     * digest for entry 7, so the terms are compared instead (rule X5).
     */
    private boolean endsAt(EncodedEntry entry, Position end) {
        if (entry.partitionId() != partitionId || entry.isAcceptedLoss()) {
            return false;
        }
        if (entry.logIndex() <= end.lastLogIndex() && end.lastLogIndex() < entry.lastLogIndex()) {
            return entry.term() == end.lastTerm()
                    && entry.firstSequence() < end.nextSequence()
                    && end.nextSequence() < entry.decodeRange().endSequence();
        }
        return entry.term() <= end.lastTerm()
                && HashChainFragment.isSame(HashChainFragment.positionAfter(entry.reader()), end);
    }

    /**
     * Returns null if all nodes have answered without the entry. Throws if a node may still have
     * it.
     */
    @Nullable EncodedEntry askAll(HealingDonors.Request request, Verifier verifier)
            throws IOException {
        received.clear();
        List<Integer> nodes = new ArrayList<>(donors.nodesFor(partitionId));
        nodes.sort(Comparator.comparing(node -> node != lastDonor));
        List<String> obstacles = new ArrayList<>();
        for (int node : nodes) {
            try {
                HealingDonors.Reply reply = donors.fetch(node, request);
                if (!reply.entries().isEmpty() && verifier.accepts(reply.entries().getFirst())) {
                    received.addAll(tombstones.apply(reply));
                    lastDonor = node;
                    return received.removeFirst();
                }
            } catch (IOException e) {
                obstacles.add("node %d: %s".formatted(node, e.getMessage()));
            }
        }
        if (!obstacles.isEmpty()) {
            throw new HealingException(
                    Remedy.WAITING,
                    "log entry %d of partition %d cannot be fetched (%s)"
                            .formatted(
                                    request.logIndex(), partitionId, String.join("; ", obstacles)));
        }
        return null;
    }
}
