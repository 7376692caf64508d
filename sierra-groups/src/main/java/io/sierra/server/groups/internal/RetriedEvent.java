package io.sierra.server.groups.internal;

/**
 * An event that is delivered from the cursor of a {@link FailedStream}.
 *
 * @param progress the effect of acknowledging the event
 * @param isProbe true for the failed or held event, and false for the later events of its stream
 * @param isSuspect true if the member must have no other unacknowledged event
 * @param hasPriority see {@link FailedStream#hasPriority}
 */
public record RetriedEvent(
        long sequence,
        long version,
        StreamProgress progress,
        boolean isProbe,
        boolean isSuspect,
        boolean hasPriority) {
    public int partitionId() {
        return progress.partitionId();
    }

    public RetriedEvent with(StreamProgress further) {
        return new RetriedEvent(sequence, version, further, isProbe, isSuspect, hasPriority);
    }
}
