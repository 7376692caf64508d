package io.sierra.client.internal.subscription;

import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a subscription receives no events because its node is isolated or stalled, although
 * the node still replies. While the subscription is idle, the check compares its position with the
 * partition leaders', and forces a failover if it stays behind.
 */
final class StalledSubscriptionDetector {
    private static final long PROBE_AFTER_NANOS = 10_000_000_000L;

    /** How long a node gets to deliver an event that its leader has. */
    private static final long GRACE_NANOS = 1_000_000_000;

    private final SubscriptionCursor cursor;
    private final List<Integer> partitions;
    private long lastEventNanos = System.nanoTime();
    private int probed;
    private boolean mayBeStalled;
    private long leaderEnd;

    StalledSubscriptionDetector(SubscriptionCursor cursor, List<Integer> partitions) {
        this.cursor = cursor;
        this.partitions = partitions;
    }

    void onEvent() {
        lastEventNanos = System.nanoTime();
        mayBeStalled = false;
    }

    /** Returns the command to send if a probe is due, and otherwise null. */
    @Nullable List<Object> nextProbe() {
        long now = System.nanoTime();
        if (now - lastEventNanos <= PROBE_AFTER_NANOS) {
            return null;
        }
        lastEventNanos = now;
        probed = mayBeStalled ? probed : (probed + 1) % partitions.size();
        return probedLog().last();
    }

    private ScanTarget probedLog() {
        return cursor.logOf(partitions.get(probed));
    }

    /** Evaluates the reply to a probe, and throws if the subscription must fail over. */
    void onReply(RespValue reply) throws IOException {
        long last = reply instanceof RespValue.Int number ? number.value() : -1;
        long position = cursor.at(probedLog()).position();
        if (mayBeStalled && position <= leaderEnd) {
            throw new IOException("the subscription has stopped receiving new events");
        }
        mayBeStalled = !mayBeStalled && last >= position;
        leaderEnd = last;
        if (mayBeStalled) {
            lastEventNanos += GRACE_NANOS - PROBE_AFTER_NANOS;
        }
    }
}
