package io.sierra.storage.bucket.internal;

/**
 * When a bucket may start a new segment. Healing delays that, because the new checkpoint would
 * permanently mark a log whose end recovery has lost.
 */
public enum RollPolicy {
    ANY_TIME,
    WHEN_FULL,
    NEVER
}
