package io.sierra.client.internal.group;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes over, for one member of a Redis-style consumer group, the unacknowledged events (pending
 * entries) that belong to dead consumers or are due for a retry. Scans the pending list page by
 * page, because {@code XAUTOCLAIM} would revive parked (dead-lettered) entries unless the server
 * has its own delivery limit. Not thread-safe.
 */
final class PendingEntryClaimer {
    /** The interval between scans, which also bounds the wait for a new event. */
    private static final long SCAN_INTERVAL_MILLIS = 500;

    private static final int PAGE = 256;

    private final Queue<PendingEntry> found = new ArrayDeque<>();

    /** The last id of the previous page; null to start at the first page. */
    private @Nullable String after;

    private long nextScanNanos = System.nanoTime();

    /** Claims an entry. Returns null if no entry is due or it is too early to scan again. */
    @Nullable PendingEntry claim(ConsumerConnection server) throws IOException {
        if (found.isEmpty() && System.nanoTime() - nextScanNanos >= 0) {
            scan(server);
        }
        while (!found.isEmpty()) {
            PendingEntry claimed = server.claim(found.remove());
            if (claimed != null) {
                return claimed;
            }
        }
        return null;
    }

    private void scan(ConsumerConnection server) throws IOException {
        List<PendingEntry> page = server.idle(after, PAGE);
        page.stream().filter(entry -> !entry.isParked()).forEach(found::add);
        after = page.size() < PAGE ? null : page.get(PAGE - 1).id();
        nextScanNanos =
                System.nanoTime()
                        + TimeUnit.MILLISECONDS.toNanos(found.isEmpty() ? SCAN_INTERVAL_MILLIS : 0);
    }

    /** Schedules the next scan no later than {@code millis} from now. */
    void scanWithin(long millis) {
        if (millis < millisUntilScan()) {
            nextScanNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis + 1);
        }
    }

    /** Returns the time until the next scan; at least 1, as {@code BLOCK 0} waits forever. */
    long millisUntilScan() {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(nextScanNanos - System.nanoTime()));
    }
}
