package io.sierra.consumers.groups.state;

/**
 * An event that a consumer group redelivers from a {@link FailedStream}, outside the normal order
 * of its partition.
 *
 * @param progress the effect of acknowledging the event
 * @param isProbe true for the failed or held event, and false for the later events of its stream
 * @param isSuspect true if the member must have no other unacknowledged event
 * @param hasPriority see {@link FailedStream#hasPriority}
 */
public record RetriedEvent(
        long sequence,
        long version,
        StreamRetryProgress progress,
        boolean isProbe,
        boolean isSuspect,
        boolean hasPriority) {
    public int partitionId() {
        return progress.partitionId();
    }

    public RetriedEvent withProgress(StreamRetryProgress further) {
        return new RetriedEvent(sequence, version, further, isProbe, isSuspect, hasPriority);
    }
}
