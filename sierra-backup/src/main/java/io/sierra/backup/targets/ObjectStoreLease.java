package io.sierra.backup.targets;

import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * An exclusive lock in an object store, which expires by the store's clock if its holder dies.
 *
 * <p>To renew, the holder creates a new object and then checks that its previous object still
 * exists. A contender deletes expired objects and then lists again. At least one of the two
 * therefore notices the other.
 */
public final class ObjectStoreLease implements Closeable {
    public static final String FOLDER = "leases";

    private static final long EXPIRY_SECONDS = 60;
    private static final long RENEWAL_SECONDS = 15;

    private final ObjectStore objects;
    private final String prefix = FOLDER + "/" + UUID.randomUUID() + ".";

    /** Runs all renewals, and owns {@link #generation}. */
    private final ScheduledExecutorService renewer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("sierra-backup-lease").factory());

    private long generation;

    private long renewedNanos = System.nanoTime();

    ObjectStoreLease(ObjectStore objects) {
        this.objects = objects;
    }

    /** Takes the lock. The caller must close the lease even after a failure. */
    void acquire() throws IOException {
        var _ = objects.create(prefix + 0, new byte[1]);
        Instant now = objects.stat(prefix + 0).orElseThrow(this::lost).modified();
        for (ObjectStore.Entry lease : list()) {
            if (lease.modified().plusSeconds(EXPIRY_SECONDS).isBefore(now)) {
                objects.delete(lease.key());
            }
        }
        if (!list().stream().allMatch(lease -> lease.key().startsWith(prefix))) {
            throw new IOException(
                    "%s is in use by another backup; the lock of a killed backup expires after %d seconds"
                            .formatted(objects.describe(""), EXPIRY_SECONDS));
        }
        // A failed renewal needs no report, because every change to the target calls confirm().
        var _ =
                renewer.scheduleWithFixedDelay(
                        () -> new FutureTask<>(this::renew).run(),
                        RENEWAL_SECONDS,
                        RENEWAL_SECONDS,
                        TimeUnit.SECONDS);
    }

    /** Returns true if a lease is recent by the local clock. */
    public static boolean isHeld(ObjectStore objects) throws IOException {
        Instant expired = Instant.now().minusSeconds(2 * EXPIRY_SECONDS);
        return objects.list(FOLDER, "", Integer.MAX_VALUE).stream()
                .anyMatch(lease -> lease.modified().isAfter(expired));
    }

    /** Throws if another process may have held the lock in the meantime. */
    void confirm() throws IOException {
        if (!IoFutures.await(renewer.submit(this::isStillHeld))) {
            throw lost();
        }
    }

    /**
     * Avoids renewals, each of which leaves a version and a delete marker in a versioned bucket.
     */
    private boolean isStillHeld() throws IOException {
        return System.nanoTime() - renewedNanos < TimeUnit.SECONDS.toNanos(RENEWAL_SECONDS)
                ? objects.stat(prefix + generation).isPresent()
                : renew();
    }

    private boolean renew() throws IOException {
        long start = System.nanoTime();
        String previous = prefix + generation;
        String next = prefix + (generation + 1);
        if (!objects.create(next, new byte[1])) { // left by a failed renewal, and perhaps expired
            objects.delete(next);
            var _ = objects.create(next, new byte[1]);
        }
        if (objects.stat(previous).isEmpty()) {
            return false;
        }
        generation++;
        renewedNanos = start;
        objects.delete(previous);
        return true;
    }

    private IOException lost() {
        return new IOException(
                "another backup has taken over the expired lock on " + objects.describe(""));
    }

    private List<ObjectStore.Entry> list() throws IOException {
        return objects.list(FOLDER, "", Integer.MAX_VALUE);
    }

    @Override
    public void close() {
        renewer.close();
        try {
            for (ObjectStore.Entry lease : list()) {
                if (lease.key().startsWith(prefix)) {
                    objects.delete(lease.key());
                }
            }
        } catch (IOException _) {
            // The lease expires.
        }
    }
}
