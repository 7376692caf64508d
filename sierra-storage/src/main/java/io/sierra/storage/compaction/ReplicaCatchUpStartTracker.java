package io.sierra.storage.compaction;

import java.util.concurrent.TimeUnit;

/**
 * Remembers when a bucket began to receive its current <i>log copy</i>: the past log entries that a
 * leader sends to a replica that is catching up. The copy waits only for the compaction of
 * tombstones (deletion records) from before that time. Not thread-safe.
 */
final class ReplicaCatchUpStartTracker {
    /** A message after a silence this long begins a new copy. */
    private static final long SILENCE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private long startMillis;
    private long lastMillis;

    /** Records a message of a copy, and returns the time of that copy's first message. */
    long onMessage(long nowMillis) {
        if (Math.abs(nowMillis - lastMillis) > SILENCE_MILLIS) {
            startMillis = nowMillis;
        }
        lastMillis = nowMillis;
        return startMillis;
    }
}
