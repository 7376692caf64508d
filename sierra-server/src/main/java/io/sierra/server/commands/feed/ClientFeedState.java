package io.sierra.server.commands.feed;

import io.sierra.consumers.feed.FeedReadCache;
import io.sierra.consumers.feed.PrefetchedPage;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a connection keeps between its {@code EFEED} requests: the read cache, and the page that was
 * prepared for the next request. Confined to the event loop, except that the current poll uses the
 * cache.
 */
final class ClientFeedState implements ClientCommandState {
    /** A consumer that takes longer for a page gains nothing noticeable from the preparation. */
    private static final long PREPARED_SECONDS = 2;

    /** All that decides which events a request receives, and in which form. */
    record View(
            GroupFilter filter,
            FilterOptions options,
            GapPolicy gaps,
            boolean isDryRun,
            EventReplyFormat fields,
            RespVersion version,
            @Nullable User user) {
        /** Compares users by identity, because permissions may have changed and changed back. */
        @SuppressWarnings("ReferenceEquality")
        boolean isSameAs(View other) {
            return user == other.user && equals(other);
        }
    }

    private record Prepared(PrefetchedPage page, View view, Future<?> expiry) {}

    private final FeedReadCache cache = new FeedReadCache();
    private long heldBytes;
    private @Nullable Prepared prepared;

    /** The heap of the prepared page that the current poll may hold. */
    private long takenBytes;

    static ClientFeedState of(CommandDispatcher client) {
        return client.getOrCreateState(
                Kind.FEED, ClientFeedState.class, _ -> new ClientFeedState());
    }

    FeedReadCache cache() {
        return cache;
    }

    /** Keeps a page for the next request, for a limited time. */
    void keepPrepared(@Nullable PrefetchedPage page, View view, ClientConnection connection) {
        if (page != null) {
            Runnable expire = () -> connection.resumeAfter(this::dropPrepared);
            prepared =
                    new Prepared(
                            page,
                            view,
                            connection
                                    .eventLoop()
                                    .schedule(expire, PREPARED_SECONDS, TimeUnit.SECONDS));
        }
    }

    /** Removes the prepared page, and returns it if it suits the view. */
    PrefetchedPage takePrepared(View view) {
        PrefetchedPage page =
                prepared != null && prepared.view.isSameAs(view)
                        ? prepared.page
                        : PrefetchedPage.NONE;
        takenBytes = prepared == null ? 0 : prepared.page.heapBytes();
        dropPrepared();
        return page;
    }

    /** Called when the poll no longer holds the page that it took. */
    void releaseTaken() {
        takenBytes = 0;
    }

    private void dropPrepared() {
        if (prepared != null) {
            prepared.expiry.cancel(false);
            prepared = null;
        }
    }

    /** Updates {@link #heldBytes} after a poll has completed. */
    void onPollEnded() {
        releaseTaken();
        cache.onPollEnded();
        heldBytes = cache.sizeBytes();
    }

    @Override
    public long heldBytes() {
        return heldBytes + (prepared == null ? takenBytes : prepared.page.heapBytes());
    }

    @Override
    public boolean isBusy() {
        return false;
    }

    @Override
    public void cancelAll(@Nullable Failure reason) {
        dropPrepared();
    }
}
