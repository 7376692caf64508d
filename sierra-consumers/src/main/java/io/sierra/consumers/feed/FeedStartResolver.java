package io.sierra.consumers.feed;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.subscription.MultiPartitionLongPoll;
import io.sierra.consumers.subscription.MultiPartitionLongPoll.Outcome;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.DivergenceErrors;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Determines the partition positions at which an {@code EFEED} request starts. Rejects a resume
 * token that does not match the stored events, as happens after a restore.
 */
public final class FeedStartResolver {
    private static final String REMEDY =
            "; the store was restored or replaced. Delete the read model and its token, and rebuild"
                    + " it with an empty token";

    private final boolean resumes;
    private final Start from;
    private final Node node;
    private final FeedReadCache session;

    /** The request's token, or a new token whose first {@link #resolved} partitions are set. */
    private final FeedToken token;

    private int resolved;

    /** Where the search by time continues in the first unresolved partition. */
    private long searchFrom;

    /** The request for the leaders' ends, if the token is ahead of this node. */
    private @Nullable CompletableFuture<@Nullable Failure> leaderEnds;

    /**
     * Creates a resolver that resumes at {@code given} or, without a token, starts at {@code from}.
     */
    public FeedStartResolver(
            @Nullable FeedToken given,
            Start from,
            int filterHash,
            Node node,
            FeedReadCache session) {
        this.resumes = given != null;
        this.from = from;
        this.node = node;
        this.session = session;
        int partitionCount = node.partitioning().partitionCount();
        if (given != null && given.partitionCount() != partitionCount) {
            throw diverged(
                    "the token is for a store with %d partitions, but this store has %d"
                            .formatted(given.partitionCount(), partitionCount));
        }
        this.token = given != null ? given : FeedToken.atStart(filterHash, partitionCount);
    }

    /** Returns the start, which is valid once {@link #resolve} has returned {@code DONE}. */
    public FeedToken token() {
        return token;
    }

    /**
     * Does a bounded part of the work; see {@link MultiPartitionLongPoll#tryRead}.
     *
     * @throws CommandRejectedException if the token has diverged, or a leader is unavailable
     */
    public Outcome resolve(NodeReader reader, boolean mayWait, Runnable resume) throws IOException {
        if (!resumes) {
            return locate(reader) ? Outcome.DONE : Outcome.UNFINISHED;
        }
        long[] ends = session.readWatermarks(reader, node.partitioning());
        int[] unchecked = uncheckedAt(ends);
        if (unchecked.length == 0) {
            return Outcome.DONE;
        }
        int[] ahead = IntStream.of(unchecked).filter(id -> token.next()[id] > ends[id]).toArray();
        if (ahead.length > 0) {
            return catchUp(ahead, reader, mayWait, resume);
        }
        for (int id : unchecked) {
            requireNoDiscardedEvents(reader, id, ends[id]);
        }
        FeedEventHeader.prefetchHashes(
                reader, token.next(), IntStream.of(unchecked).filter(this::needsVerification));
        for (int id : unchecked) {
            verifyHash(reader, id);
            resolved = id + 1;
        }
        return Outcome.DONE;
    }

    /** Returns the unresolved partitions, except those that still end where the last reply did. */
    private int[] uncheckedAt(long[] ends) {
        IntStream.Builder ids = IntStream.builder();
        long[] next = token.next();
        boolean continues = session.isVerified(token);
        for (int id = resolved; id < ends.length; id++) {
            if (next[id] != ends[id] || !continues) {
                ids.add(id);
            }
        }
        return ids.build().toArray();
    }

    /** Asks the leaders, because the token may come from a node that is ahead of this one. */
    private Outcome catchUp(int[] ahead, NodeReader reader, boolean mayWait, Runnable resume)
            throws IOException {
        CompletableFuture<@Nullable Failure> request = leaderEnds;
        if (request == null) {
            leaderEnds = node.readBarrier(ahead);
            var _ = leaderEnds.thenRun(resume);
            return Outcome.WAITING;
        }
        if (!request.isDone()) {
            return Outcome.WAITING;
        }
        Failure failure = request.join();
        if (failure instanceof Failure.NoLeader && mayWait) {
            leaderEnds = null;
            return Outcome.RETRY_SOON;
        }
        if (failure != null) {
            throw new CommandRejectedException(failure);
        }
        // The answers may have raised the watermarks after the caller compared them.
        for (int id : ahead) {
            long end = reader.watermark(id);
            requireNoDiscardedEvents(reader, id, end);
            if (token.next()[id] > end) {
                throw diverged(
                        "the token is at sequence %d of partition %d, which ends before sequence %d"
                                .formatted(token.next()[id], id, end));
            }
        }
        return Outcome.UNFINISHED;
    }

    private void requireNoDiscardedEvents(EventReader reader, int partitionId, long end)
            throws IOException {
        long position = token.next()[partitionId];
        SequenceJump jump = reader.sequenceJumps(partitionId).findDivergingJump(position, end);
        if (jump != null) {
            throw new CommandRejectedException(
                    DivergenceErrors.ofToken(partitionId, jump, position));
        }
    }

    private IntStream unresolved() {
        return IntStream.range(resolved, token.partitionCount());
    }

    private boolean needsVerification(int partitionId) {
        return token.hashes()[partitionId] != EventHash.UNKNOWN
                && !session.isVerified(token, partitionId);
    }

    private void verifyHash(EventReader reader, int partitionId) throws IOException {
        int expected = token.hashes()[partitionId];
        if (!needsVerification(partitionId)) {
            return;
        }
        long position = token.next()[partitionId];
        int actual = FeedEventHeader.hashBefore(reader, partitionId, position);
        if (actual != expected && actual != EventHash.UNKNOWN) {
            throw diverged(
                    "sequence %d of partition %d is not the event that the token has passed"
                            .formatted(position - 1, partitionId));
        }
    }

    /** Sets the positions of a new token; returns false if a search is unfinished. */
    private boolean locate(NodeReader reader) throws IOException {
        long[] ends = reader.watermarks(node.partitioning());
        if (searchFrom == 0 && from instanceof Start.AtTime(long millis)) {
            reader.prefetch(
                    unresolved()
                            .mapToObj(id -> new PartitionScan(id, searchRange(millis), ends[id])),
                    /* events= */ 0,
                    IndexQuery.ALL);
        }
        for (; resolved < token.partitionCount(); resolved++) {
            long position =
                    switch (from) {
                        case Start.At(long sequence) -> sequence;
                        case Start.Latest _ ->
                                reader.sequenceJumps(resolved).skipBackward(ends[resolved]);
                        case Start.AtTime(long millis) ->
                                searchStep(reader, searchRange(millis), ends[resolved]);
                    };
            if (position == ScanRange.NO_MORE) {
                return false;
            }

            token.next()[resolved] = position;
            searchFrom = 0;
        }
        FeedEventHeader.prefetchHashes(reader, token.next(), IntStream.range(0, ends.length));
        for (int id = 0; id < ends.length; id++) {
            token.hashes()[id] = FeedEventHeader.hashBefore(reader, id, token.next()[id]);
        }
        return true;
    }

    private ScanRange searchRange(long millis) {
        return new ScanRange(
                searchFrom,
                Long.MAX_VALUE,
                /* isBackwards= */ false,
                new EventSelection(millis, Long.MAX_VALUE, List.of()));
    }

    /** Returns the first sequence at or after a time, or {@code NO_MORE} to continue later. */
    private long searchStep(EventReader reader, ScanRange range, long end) throws IOException {
        long[] found = {ScanRange.NO_MORE};
        EventVisitor visitor =
                event -> {
                    found[0] = event.partitionSequence();
                    return false;
                };
        long next = reader.scanPartition(resolved, range, 1, end, visitor);
        if (found[0] != ScanRange.NO_MORE) {
            return found[0];
        }
        if (next == ScanRange.NO_MORE) {
            return reader.sequenceJumps(resolved).skipBackward(end);
        }
        searchFrom = next;
        return ScanRange.NO_MORE;
    }

    private static CommandRejectedException diverged(String problem) {
        return new CommandRejectedException("DIVERGED " + problem + REMEDY);
    }
}
