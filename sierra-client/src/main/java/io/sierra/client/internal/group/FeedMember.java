package io.sierra.client.internal.group;

import io.sierra.client.RefusedException;
import io.sierra.client.SierraException;
import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One member of an {@code EFEED} group. Handles the events of a page in order, and reports their
 * outcomes with the next poll, which it repeats on another node after a failure.
 */
final class FeedMember extends GroupMember {
    private static final int PAGE_EVENTS = 100;
    private static final int BLOCK_MILLIS = 500;

    /** No event of a page begins later, so that the group can rebalance and store checkpoints. */
    private static final long PAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long EXTENSION_INTERVAL_MILLIS = 1_000;
    private static final long ROLLBACK_CHECK_MILLIS = 2_000;

    /** How long a superseded member waits for a group without members. Outlasts a restart. */
    private static final long VACANCY_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final Pattern NEWER_FILTER =
            Pattern.compile("poll with a FILTERVERSION above (\\d{1,18})$");

    private final FeedGroup group;
    private final ConsumerGroupSettings settings;

    /** The last page, until a node has replied to the poll that settles it. */
    private FeedPage page = FeedPage.none();

    /** True from the first poll until the member has left, or a newer filter has removed it. */
    private boolean isMember;

    /** The page whose handlers are running, or null. */
    @Published private volatile @Nullable FeedPage running;

    /** A page during which the group has removed this member. */
    @Published private volatile @Nullable FeedPage abandoned;

    FeedMember(ClientContext context, FeedGroup group, String name, Callbacks pool) {
        super(context, name, pool);
        this.group = group;
        this.settings = group.settings();
    }

    @Override
    void run() {
        CountDownLatch done = new CountDownLatch(1);
        DaemonThreads.start("sierra-worker-extender", () -> extendUntil(done));
        try {
            super.run();
        } finally {
            done.countDown();
        }
    }

    @Override
    boolean hasUnreported() {
        return isMember;
    }

    @Override
    void work(RespConnection server) throws IOException {
        List<Object> options =
                new ArrayList<>(List.of("COUNT", PAGE_EVENTS, "BLOCK", BLOCK_MILLIS));
        options.addAll(settings.gaps.options());
        while (!isClosed()) {
            group.configure();
            isMember = true;
            String error = poll(server, options);
            if (error == null) {
                pool.onState().accept(SubscriptionTask.RUNNING);
                handlePage();
            } else {
                onError(error);
            }
        }
        if (isMember) {
            leave(server);
        }
    }

    /** Settles the page, and replaces it with the next one. Returns the error reply, if any. */
    private @Nullable String poll(RespConnection server, List<Object> options) throws IOException {
        List<Object> words = new ArrayList<>(settings.pollCommand(name));
        words.addAll(page.settlement());
        words.addAll(options);
        server.write(words);
        server.flush();
        if (server.reader().peek() == '-') {
            return server.reader().error();
        }
        FeedPage next = FeedPage.read(server.reader());
        group.onAcknowledged(page.handled());
        page = next;
        return null;
    }

    /** Reports a permanent error to the pool, which closes this member, so that it still leaves. */
    private void onError(String error) throws IOException {
        Matcher newer = NEWER_FILTER.matcher(error);
        if (newer.find() && Long.parseLong(newer.group(1)) > settings.filterVersion) {
            isMember = false; // even a poll with LEAVE could roll the filter back
            awaitRollback();
        } else if (GapPolicy.isGap(error)) {
            pool.onFailure().accept(settings.gaps.failure(settings.toString(), error));
        } else if (settings.gaps.allowsSome() && error.startsWith("INVALIDARG unexpected")) {
            pool.onFailure().accept(GapPolicy.cannotCheck(settings.toString(), error));
        } else if (RetryingCommandSender.isPermanent(error)) {
            pool.onFailure().accept(new RefusedException(error));
        } else {
            throw new IOException(error);
        }
    }

    private void leave(RespConnection server) throws IOException {
        String error = poll(server, List.of("LEAVE"));
        if (error != null && RetryingCommandSender.isRetryable(error)) {
            throw new IOException(error);
        }
        isMember = false;
    }

    private void handlePage() {
        long startNanos = System.nanoTime();
        running = page;
        for (StoredEvent event : page.events()) {
            if (page.mustWait(event)) {
                continue;
            }
            if (isClosed()
                    || page.equals(abandoned)
                    || System.nanoTime() - startNanos > PAGE_NANOS) {
                page.release(event);
            } else {
                handle(event);
            }
        }
        running = null;
    }

    private void handle(StoredEvent event) {
        try {
            var unused = pool.work().resultOf(event);
            page.onHandled(event);
        } catch (Exception e) {
            stopIfInterrupted(e);
            LOG.log(
                    Level.ERROR,
                    "%s rejects version %d of stream %s"
                            .formatted(settings, event.version(), event.stream()),
                    e);
            page.reject(event, e);
        } catch (Error e) {
            pool.onFailure().accept(e);
            page.reject(event, e);
        }
    }

    /** Keeps the member from timing out while handlers run. Runs on its own thread. */
    private void extendUntil(CountDownLatch done) {
        try {
            while (!done.await(EXTENSION_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                FeedPage current = running;
                if (current != null && !group.extend(name)) {
                    abandoned = current;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Waits until a superseded member may poll again. An earlier poll could roll the filter back.
     */
    private void awaitRollback() {
        String reason =
                "a newer filter has superseded version %d of %s: this worker waits for a rollback, or until the group has had no members for ten minutes"
                        .formatted(settings.filterVersion, settings);
        LOG.log(Level.WARNING, reason);
        pool.onState().accept(SubscriptionTask.waiting(reason));
        long occupiedNanos = System.nanoTime();
        while (!isClosed() && System.nanoTime() - occupiedNanos < VACANCY_NANOS) {
            try {
                FeedGroup.Info info = group.lookUp();
                if (info == null || info.filterVersion() <= settings.filterVersion) {
                    return;
                }
                occupiedNanos = info.members() > 0 ? System.nanoTime() : occupiedNanos;
            } catch (IOException | SierraException e) {
                LOG.log(Level.DEBUG, "cannot check {0}: {1}", settings, e.getMessage());
                occupiedNanos = System.nanoTime();
            }
            pause(ROLLBACK_CHECK_MILLIS);
        }
    }
}
