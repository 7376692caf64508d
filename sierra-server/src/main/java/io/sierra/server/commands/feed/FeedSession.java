package io.sierra.server.commands.feed;

import io.sierra.protocol.internal.FeedToken;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.ClientState;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a connection's last EFEED learned about the log. It only saves reads: a request returns the
 * same events on any connection. Only the connection's current poll uses the session.
 */
final class FeedSession implements ClientState {
    private static final int TOKEN_BYTES_PER_PARTITION = Long.BYTES + Integer.BYTES;
    private static final int LOOKAHEAD_BYTES = 250;

    /** By partition id; only partitions with a backlog have an entry. */
    private final Map<Integer, PartitionLookahead> lookaheads = new HashMap<>();

    /** By partition id; only partitions in which a page had a gap have an entry. */
    private final Map<Integer, ExpiredEventDetector> detectors = new HashMap<>();

    private @Nullable FeedToken lastToken;

    /** Confined to the event loop. */
    private long heldBytes;

    static FeedSession of(Client client) {
        return client.state(Kind.FEED, FeedSession.class, _ -> new FeedSession());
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

    void onReply(FeedToken token) {
        lastToken = token;
    }

    PartitionLookahead lookahead(int partitionId) {
        return lookaheads.computeIfAbsent(partitionId, PartitionLookahead::new);
    }

    ExpiredEventDetector detector(int partitionId) {
        return detectors.computeIfAbsent(partitionId, ExpiredEventDetector::new);
    }

    void onCaughtUp(int partitionId) {
        lookaheads.remove(partitionId);
    }

    /** Updates {@link #heldBytes}. Called on the event loop after a poll has completed. */
    void measure() {
        FeedToken last = lastToken;
        heldBytes =
                (long) LOOKAHEAD_BYTES * (lookaheads.size() + detectors.size())
                        + (last == null ? 0 : sizeOfToken(last.partitionCount()));
    }

    @Override
    public long heldBytes() {
        return heldBytes;
    }

    @Override
    public boolean isBusy() {
        return false;
    }

    @Override
    public void end(@Nullable Failure reason) {}
}
