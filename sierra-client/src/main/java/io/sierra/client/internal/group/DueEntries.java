package io.sierra.client.internal.group;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the events that a worker may claim: those of dead workers, and those to be tried again.
 * XAUTOCLAIM would bring back what is set aside, unless the server has a limit of its own. So this
 * looks through the pending ones, a page at a time. One thread.
 */
final class DueEntries {
    /** Time between two looks, and the longest wait for a new event. */
    private static final long LOOK_MILLIS = 500;

    private static final int PAGE = 256;

    private final Queue<PendingEntry> found = new ArrayDeque<>();

    /** Id at which the last page has ended; null: the next one is the first. */
    private @Nullable String after;

    private long lookNanos = System.nanoTime();

    /** Claims an event; null if none is due, or it is not yet time to look. */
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

    /** Has the next look come no later than after this time. */
    void expect(long millis) {
        if (millis < millisUntilLook()) {
            lookNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis + 1);
        }
    }

    /** Time until the next look; at least 1, as a wait of 0 has no end. */
    long millisUntilLook() {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(lookNanos - System.nanoTime()));
    }
}
