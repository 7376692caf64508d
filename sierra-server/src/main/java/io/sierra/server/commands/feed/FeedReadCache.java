package io.sierra.server.commands.feed;

import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.read.EventReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A per-connection cache of what the last {@code EFEED} request read from the partitions, so that
 * the next request need not read it again. It never changes a result. Only the connection's current
 * poll uses it.
 */
final class FeedReadCache implements ClientCommandState {
    private static final int TOKEN_BYTES_PER_PARTITION = Long.BYTES + Integer.BYTES;
    private static final int LOOKAHEAD_BYTES = 250;

    /** A consumer that takes longer for a page gains nothing noticeable from the preparation. */
    private static final long PREPARED_SECONDS = 2;

    /** All that decides which events a request receives, and in which form. */
    record View(
            GroupFilter filter,
            FilterOptions options,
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

    /** By partition id; only partitions with a backlog have an entry. */
    private final Map<Integer, PartitionMergeTimeResolver> lookaheads = new HashMap<>();

    /** By partition id; only partitions in which a page had a gap have an entry. */
    private final Map<Integer, ExpiredEventDetector> detectors = new HashMap<>();

    /** Like {@link #detectors}, for polls with COMPLETE. */
    private final Map<Integer, RequiredExpiryFinder> expiryFinders = new HashMap<>();

    private @Nullable FeedToken lastToken;
    private long[] lastWatermarks = {};

    // Confined to the event loop.
    private long heldBytes;
    private @Nullable Prepared prepared;

    /** The heap of the prepared page that the current poll may hold. */
    private long takenBytes;

    static FeedReadCache of(CommandDispatcher client) {
        return client.state(Kind.FEED, FeedReadCache.class, _ -> new FeedReadCache());
    }

    static long sizeOfToken(int partitionCount) {
        return (long) TOKEN_BYTES_PER_PARTITION * partitionCount;
    }

    /**
     * Returns true if the last reply had the same position and hash for a partition. An idle
     * partition, whose last event may be in cold storage, is therefore not read for each poll.
     */
    boolean isVerified(FeedToken token, int partitionId) {
        FeedToken last = lastToken;
        return last != null
                && last.next()[partitionId] == token.next()[partitionId]
                && last.hashes()[partitionId] == token.hashes()[partitionId];
    }

    /** Returns true if the last reply had the same positions and hashes for all partitions. */
    boolean isVerified(FeedToken token) {
        FeedToken last = lastToken;
        return last != null
                && Arrays.equals(last.next(), token.next())
                && Arrays.equals(last.hashes(), token.hashes());
    }

    /** Reads the watermarks of all partitions. The caller must not change the result. */
    long[] readWatermarks(EventReader reader, Partitioning partitioning) {
        lastWatermarks = reader.watermarks(partitioning);
        return lastWatermarks;
    }

    /** Returns the last result of {@link #readWatermarks} in the current poll; else none. */
    long[] lastWatermarks() {
        return lastWatermarks;
    }

    void onReply(FeedToken token) {
        lastToken = token;
    }

    PartitionMergeTimeResolver lookahead(int partitionId) {
        return lookaheads.computeIfAbsent(partitionId, PartitionMergeTimeResolver::new);
    }

    ExpiredEventDetector detector(int partitionId) {
        return detectors.computeIfAbsent(partitionId, ExpiredEventDetector::new);
    }

    RequiredExpiryFinder expiryFinder(int partitionId, RequiredStreams required) {
        RequiredExpiryFinder finder = expiryFinders.get(partitionId);
        if (finder == null || !finder.isFor(required)) {
            finder = new RequiredExpiryFinder(partitionId, required);
            expiryFinders.put(partitionId, finder);
        }
        return finder;
    }

    void onCaughtUp(int partitionId) {
        lookaheads.remove(partitionId);
    }

    /** Keeps a page for the next request, for a limited time. Called on the event loop. */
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

    /** Removes the prepared page, and returns it if it suits the view. Called on the event loop. */
    PrefetchedPage takePrepared(View view) {
        PrefetchedPage page =
                prepared != null && prepared.view.isSameAs(view)
                        ? prepared.page
                        : PrefetchedPage.NONE;
        takenBytes = prepared == null ? 0 : prepared.page.heapBytes();
        dropPrepared();
        return page;
    }

    /** Called on the event loop when the poll no longer holds the page that it took. */
    void releaseTaken() {
        takenBytes = 0;
    }

    private void dropPrepared() {
        if (prepared != null) {
            prepared.expiry.cancel(false);
            prepared = null;
        }
    }

    /** Updates {@link #heldBytes}. Called on the event loop after a poll has completed. */
    void measure() {
        releaseTaken();
        lastWatermarks = new long[0];
        FeedToken last = lastToken;
        heldBytes =
                (long) LOOKAHEAD_BYTES
                                * (lookaheads.size() + detectors.size() + expiryFinders.size())
                        + (last == null ? 0 : sizeOfToken(last.partitionCount()));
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
    public void end(@Nullable Failure reason) {
        dropPrepared();
    }
}
