package io.sierra.storage.write;

/**
 * When a bucket may close its current segment file and start a new one (a <i>roll</i>). Rolls are
 * delayed while corruption is being repaired from other replicas: each new segment begins with a
 * record of all log ends, which would permanently mark a log whose end was unreadable.
 */
public enum SegmentRollPolicy {
    ANY_TIME,
    WHEN_FULL,
    NEVER
}
