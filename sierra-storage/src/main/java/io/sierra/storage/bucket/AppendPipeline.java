package io.sierra.storage.bucket;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.bucket.BucketStore.Leader;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.write.ReservedSpaceWriteKind;
import java.io.IOException;
import java.util.List;

/**
 * The entry point of every append to a bucket. An ordinary append goes straight to {@link
 * AppendStager}. {@link DeadlineWriter} takes part only in these cases:
 *
 * <ul>
 *   <li>A deadline may be due. It fires first, so that the append finds its event.
 *   <li>The append is a tombstone. The deadline records of its streams are removed first.
 *   <li>The append sets or cancels a deadline. Its record gets the version of its stream.
 *   <li>The append is a retry, whose deadlines are compared with those of the first attempt.
 * </ul>
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class AppendPipeline {
    private final AppendStager stager;
    private final DeadlineWriter deadlines;
    private final PartitionLogTable logs;

    AppendPipeline(AppendStager stager, DeadlineWriter deadlines, PartitionLogTable logs) {
        this.stager = stager;
        this.deadlines = deadlines;
        this.logs = logs;
    }

    /** Stages an append, after the entries that deadlines require before it. */
    AppendResult stage(NewTransaction append, int partitionId, Leader leader) {
        long end = logs.get(partitionId).nextSequence();
        AppendResult result = stageOrDeduplicate(append, partitionId, leader);
        if (result instanceof Appended first && first.firstPartitionSequence() < end) {
            return deadlines.checkRetry(append, first, partitionId);
        }
        return result;
    }

    private AppendResult stageOrDeduplicate(NewTransaction append, int partitionId, Leader leader) {
        List<NewEvent> events = append.events();
        boolean hasSystemEvent = hasSystemEvent(events);
        try {
            if (hasSystemEvent
                    && Tombstone.isTombstone(
                            partitionId, append.partitionKey(), events.getFirst())) {
                deadlines.removeRecords(append, partitionId, leader);
            } else if (deadlines.mayFire(partitionId)) {
                deadlines.fireDue(append, partitionId, leader);
            }
            return hasSystemEvent && hasDeadlineRecord(events)
                    ? deadlines.stageRecords(append, partitionId, leader)
                    : stager.stage(append, leader);
        } catch (ArchiveFrameFetcher.FetchPendingException _) {
            return BucketStore.WAITS_FOR_ARCHIVE;
        } catch (DeadlineWriter.RejectedException e) {
            return reject(append, leader, e.failure);
        } catch (IOException e) {
            return reject(append, leader, new Failure.ReadFailed(String.valueOf(e.getMessage())));
        }
    }

    /** Rejects an append, unless it is a retry, which still gets its first result. */
    private AppendResult reject(NewTransaction append, Leader leader, Failure failure) {
        if (failure instanceof Failure.DiskFull
                && ReservedSpaceWriteKind.isForDeletion(append.partitionKey())) {
            return new AppendResult.Refused(
                    failure); // the stager admits a tombstone on a full disk
        }
        return stager.stage(append, new Leader(leader.term(), leader.nowMillis(), failure));
    }

    private static boolean hasSystemEvent(List<NewEvent> events) {
        for (int i = 0; i < events.size(); i++) { // an iterator would allocate
            if (events.get(i).streamId().utf8()[0] == '$') {
                return true;
            }
        }
        return false;
    }

    private static boolean hasDeadlineRecord(List<NewEvent> events) {
        return events.stream().map(NewEvent::streamId).anyMatch(Deadline::isRecordStream);
    }
}
