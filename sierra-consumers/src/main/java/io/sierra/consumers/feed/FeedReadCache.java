package io.sierra.consumers.feed;

import io.sierra.consumers.gaps.ExpiredEventDetector;
import io.sierra.consumers.gaps.GapCheck;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.Partitioning;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A per-connection cache of what the last {@code EFEED} request read from the partitions, so that
 * the next request need not read it again. It never changes a result. Only the connection's current
 * poll uses it.
 */
public final class FeedReadCache {
    private static final int TOKEN_BYTES_PER_PARTITION = Long.BYTES + Integer.BYTES;
    private static final int LOOKAHEAD_BYTES = 250;

    /** Several consumers can share a pooled connection, and a new check reads all tombstones. */
    private static final int MAX_GAP_CHECKS = 8;

    /** By partition id; only partitions with a backlog have an entry. */
    private final Map<Integer, PartitionMergeTimeResolver> lookaheads = new HashMap<>();

    /** By partition id; only partitions in which a page had a gap have an entry. */
    private final Map<Integer, ExpiredEventDetector> detectors = new HashMap<>();

    /** The checks of the polls with COMPLETE, the most recently used first. */
    private final List<GapCheck> gapChecks = new ArrayList<>();

    /** The delivery time of the reads that have filled {@link #lookaheads}. */
    private long deliveryMillis;

    private @Nullable FeedToken lastToken;
    private long[] lastWatermarks = {};

    public static long sizeOfToken(int partitionCount) {
        return (long) TOKEN_BYTES_PER_PARTITION * partitionCount;
    }

    /**
     * Returns true if the last reply had the same position and hash for a partition. An idle
     * partition, whose last event may be in cold storage, is therefore not read for each poll.
     */
    boolean isVerified(FeedToken token, int partitionId) {
        FeedToken last = lastToken;
        return last != null
                && last.next()[partitionId] == token.next()[partitionId]
                && last.hashes()[partitionId] == token.hashes()[partitionId];
    }

    /** Returns true if the last reply had the same positions and hashes for all partitions. */
    public boolean isVerified(FeedToken token) {
        FeedToken last = lastToken;
        return last != null
                && Arrays.equals(last.next(), token.next())
                && Arrays.equals(last.hashes(), token.hashes());
    }

    /** Reads the watermarks of all partitions. The caller must not change the result. */
    public long[] readWatermarks(EventReader reader, Partitioning partitioning) {
        lastWatermarks = reader.watermarks(partitioning);
        return lastWatermarks;
    }

    /** Returns the last result of {@link #readWatermarks} in the current poll; else none. */
    public long[] lastWatermarks() {
        return lastWatermarks;
    }

    public void onReply(FeedToken token) {
        lastToken = token;
    }

    PartitionMergeTimeResolver lookahead(int partitionId) {
        return lookaheads.computeIfAbsent(partitionId, PartitionMergeTimeResolver::new);
    }

    ExpiredEventDetector detector(int partitionId) {
        return detectors.computeIfAbsent(partitionId, ExpiredEventDetector::new);
    }

    /** Returns the check of an earlier poll with the same needs, or else a new check. */
    public GapCheck gapCheck(GapPolicy policy, RequiredEvents required, ConsumerClock clock) {
        GapCheck check =
                gapChecks.stream()
                        .filter(each -> each.isFor(policy, required))
                        .findFirst()
                        .orElseGet(() -> new GapCheck(policy, required, clock));
        gapChecks.remove(check);
        gapChecks.addFirst(check);
        if (gapChecks.size() > MAX_GAP_CHECKS) {
            gapChecks.removeLast();
        }
        return check;
    }

    /** Drops the events that were read ahead if trims hid other events from that read. */
    public void useDeliveryTime(long millis) {
        if (millis != deliveryMillis) {
            deliveryMillis = millis;
            lookaheads.clear();
        }
    }

    void onCaughtUp(int partitionId) {
        lookaheads.remove(partitionId);
    }

    /** Drops what only the current poll needs. */
    public void onPollEnded() {
        lastWatermarks = new long[0];
    }

    /** Returns the approximate memory use between two polls. */
    public long sizeBytes() {
        FeedToken last = lastToken;
        return (long) LOOKAHEAD_BYTES * (lookaheads.size() + detectors.size())
                + gapChecks.stream().mapToLong(GapCheck::sizeBytes).sum()
                + (last == null ? 0 : sizeOfToken(last.partitionCount()));
    }
}
