package io.sierra.storage.bucket;

import java.util.concurrent.TimeUnit;

/** Tracks when a bucket began to receive the current copy of history. Not thread-safe. */
final class CopyStart {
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
