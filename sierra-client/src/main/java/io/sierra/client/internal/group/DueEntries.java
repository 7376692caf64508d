package io.sierra.client.internal.group;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Claims the pending entries of dead consumers and entries that are due for a retry. Scans the
 * pending list page by page, because {@code XAUTOCLAIM} would revive parked entries unless the
 * server has its own delivery limit. Not thread-safe.
 */
final class DueEntries {
    /** The interval between scans, which also bounds the wait for a new event. */
    private static final long LOOK_MILLIS = 500;

    private static final int PAGE = 256;

    private final Queue<PendingEntry> found = new ArrayDeque<>();

    /** The last id of the previous page; null to start at the first page. */
    private @Nullable String after;

    private long lookNanos = System.nanoTime();

    /** Claims an entry. Returns null if no entry is due or it is too early to scan again. */
    @Nullable PendingEntry claim(ConsumerConnection server) throws IOException {
        if (found.isEmpty() && System.nanoTime() - lookNanos >= 0) {
            look(server);
        }
        while (!found.isEmpty()) {
            PendingEntry claimed = server.claim(found.remove());
            if (claimed != null) {
                return claimed;
            }
        }
        return null;
    }

    private void look(ConsumerConnection server) throws IOException {
        List<PendingEntry> page = server.idle(after, PAGE);
        page.stream().filter(entry -> !entry.isSetAside()).forEach(found::add);
        after = page.size() < PAGE ? null : page.get(PAGE - 1).id();
        lookNanos =
                System.nanoTime()
                        + TimeUnit.MILLISECONDS.toNanos(found.isEmpty() ? LOOK_MILLIS : 0);
    }

    /** Schedules the next scan no later than {@code millis} from now. */
    void expect(long millis) {
        if (millis < millisUntilLook()) {
            lookNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis + 1);
        }
    }

    /** Returns at least 1, because {@code BLOCK 0} waits forever. */
    long millisUntilLook() {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(lookNanos - System.nanoTime()));
    }
}
