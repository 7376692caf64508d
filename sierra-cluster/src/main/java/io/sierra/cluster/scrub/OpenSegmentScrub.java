package io.sierra.cluster.scrub;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.SyncedLogPosition;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles the segment that is still being written during the background check for corruption (the
 * scrub): decides how far to read it, and seals it if it is corrupt. Corruption may hide a
 * partition's last entries, and only the running server still knows where each log ends. Sealing
 * stores these ends for the next startup, a repair and the scrub itself. In a cluster, the healer
 * seals the segment.
 */
final class OpenSegmentScrub {
    /** The bucket thread seals a segment within about a second. */
    private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private OpenSegmentScrub() {}

    /**
     * Returns how far to read the open segment. If startup has lost the end of a replica's log, the
     * segment is left to the healer, for which a report would cause a harmful sealing.
     */
    static SyncedLogPosition durableEndOf(Bucket bucket, boolean isReplica) {
        HealableBucket open = HealableBucket.of(bucket);
        return open == null || (isReplica && hasUnknownEnd(open))
                ? SyncedLogPosition.UNKNOWN
                : open.durableEnd();
    }

    /**
     * Seals a single server's open segment if a finding lies in it, and all log ends are known.
     *
     * @param pause waits for the given time
     * @return true if the segment has been sealed
     */
    static boolean sealIfCorrupt(
            Bucket bucket, List<StoreCheckFinding> findings, Consumer<Duration> pause) {
        HealableBucket open = HealableBucket.of(bucket);
        if (open == null || hasUnknownEnd(open)) {
            return false;
        }
        int number = open.openSegment().number();
        if (findings.stream()
                .noneMatch(finding -> SegmentId.findSegmentNumberIn(finding.file()) == number)) {
            return false;
        }
        BucketStore store = open.store();
        store.requestSegmentRoll(number);
        for (long polls = SEAL_TIMEOUT.dividedBy(POLL_INTERVAL); polls > 0; polls--) {
            if (open.openSegment().number() > number) {
                return true;
            }
            if (store.failure() != null) {
                break;
            }
            pause.accept(POLL_INTERVAL);
        }
        return false;
    }

    private static boolean hasUnknownEnd(HealableBucket bucket) {
        return bucket.partitionIds().stream().anyMatch(bucket::hasUnknownLogEnd);
    }
}
