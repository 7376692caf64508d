package io.sierra.server.connection;

import io.netty.channel.Channel;
import io.sierra.server.info.EventLoopMetrics;
import io.sierra.server.resp.RespBuffer;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Submits one connection's reads to the reader pool, but only as many as the output buffer is
 * expected to hold. A client that does not consume its replies therefore cannot exhaust memory.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadRequestSubmitter {
    /** Maximum number of concurrently executing reads per connection. */
    private static final int MAX_RUNNING = 32;

    /** Delay before the next piece of a reply is submitted again to a full read queue. */
    private static final long PIECE_RETRY_MILLIS = 10;

    private final ReaderPool readers;
    private final PipelinedReadSequencer sequencer;
    private final Channel channel;
    private final ReplyQueue replies;
    private final BackPressure backPressure;
    private final EventLoopMetrics metrics;
    private final EventLoopReadLimiter pacer;

    /** Estimated size of the next page, taken from the previous page. */
    private long expectedPageBytes;

    /** Reads to submit as one batch. */
    private final List<PendingRead> started = new ArrayList<>(MAX_RUNNING);

    private boolean isAwaitingTurn;
    private int running;
    private int runningPages;
    private int unfinished;
    private int unfinishedEventReads;
    private int unfinishedLists;
    private @Nullable PendingRead next;

    ReadRequestSubmitter(
            FrontEndOptions options,
            ReaderPool readers,
            PipelinedReadSequencer sequencer,
            Channel channel,
            ReplyQueue replies,
            BackPressure backPressure,
            EventLoopMetrics metrics,
            EventLoopReadLimiter pacer) {
        this.readers = readers;
        this.sequencer = sequencer;
        this.channel = channel;
        this.replies = replies;
        this.backPressure = backPressure;
        this.metrics = metrics;
        this.pacer = pacer;
        this.expectedPageBytes = options.reads().pageBytes();
    }

    /** Counts a parsed read, which later arrives through the sequencer. */
    void onRead(PendingRead read) {
        unfinished++;
        unfinishedLists += read.blocksAppends() ? 1 : 0;
        if (read.read().eventId() != null) {
            unfinishedEventReads++;
        }
    }

    /** Submits the reads that may start. Returns true if a read completed inline. */
    boolean dispatch() {
        try {
            return start();
        } finally {
            if (!started.isEmpty()) {
                readers.submit(started);
                started.clear();
            }
        }
    }

    /** Starts the reads that are ready. Returns true if any read completed inline. */
    private boolean start() {
        boolean done = false;
        boolean hasUsedTurn = false;
        PendingRead read = next == null ? sequencer.pollReady() : next;
        while (read != null && hasCapacityFor(read) && hasTurnFor(read)) {
            running++;
            runningPages += read.read().mayHaveLargeReply() ? 1 : 0;
            if (read.error() != null) {
                read.runOnEventLoop();
                done = true;
            } else if (readers.isUnneededFor(read)) {
                readers.answer(read);
                read.runOnEventLoop();
                done = true;
            } else if (read.read().isCacheable() && answerFromCache(read)) {
                read.runOnEventLoop();
                hasUsedTurn = true;
                done = true;
            } else {
                started.add(read);
            }
            read = sequencer.pollReady();
        }
        next = read;
        if (hasUsedTurn) {
            pacer.onTurnUsed();
        }
        return done;
    }

    /** Returns false if a read that may be cached has to wait for the connection's turn. */
    private boolean hasTurnFor(PendingRead read) {
        if (!read.read().isCacheable()) {
            return true;
        }
        if (!isAwaitingTurn && !pacer.hasTurn()) {
            isAwaitingTurn = true;
            pacer.await(() -> {
                isAwaitingTurn = false;
                read.connection().onTurn();
            });
        }
        return !isAwaitingTurn;
    }

    /** Answers a read if its data is cached and the output has room, and returns true if so. */
    private boolean answerFromCache(PendingRead read) {
        boolean isHit =
                replies.blockedBytes() < channel.bytesBeforeUnwritable()
                        && readers.answerFromCache(read);
        metrics.onCacheableRead(isHit);
        return isHit;
    }

    void onDone(PendingRead read, int replyBytes) {
        running--;
        if (!read.hasGap()) {
            unfinished--;
            unfinishedLists -= read.blocksAppends() ? 1 : 0;
        }
        if (read.read().mayHaveLargeReply()) {
            runningPages--;
            expectedPageBytes = replyBytes;
        }
        if (read.read().eventId() != null) {
            unfinishedEventReads--;
        }
    }

    /**
     * Submits a running read again, such as for its next piece, unless the connection is closed.
     */
    void resubmit(PendingRead read) {
        if (channel.isActive()) {
            readers.submit(List.of(read));
        }
    }

    /** Queues a piece that has been read, or reads it again if the read queue was full. */
    void onPieceDone(PendingRead read) {
        RespBuffer piece = read.reply();
        if (piece != null) {
            replies.onEncoded(piece);
        } else if (ReaderPool.FULL.equals(read.error())) {
            var _ = read.reopen();
            var _ =
                    channel.eventLoop()
                            .schedule(
                                    () -> resubmit(read),
                                    PIECE_RETRY_MILLIS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    /** Ends a read that was answered in pieces. Until then, later appends wait for it. */
    void onLastPieceWritten() {
        unfinished--;
        unfinishedLists--;
    }

    /** Returns true if an EGET is in flight. It has no watermark to hide later appends. */
    boolean hasEventReads() {
        return unfinishedEventReads > 0;
    }

    /** Returns true if an in-flight read {@linkplain PendingRead#blocksAppends blocks appends}. */
    boolean hasUnboundedReads() {
        return unfinishedLists > 0;
    }

    boolean hasReads() {
        return unfinished > 0;
    }

    private boolean hasCapacityFor(PendingRead read) {
        if (running == MAX_RUNNING || !backPressure.admitsRead()) {
            return false;
        }
        long expected = (runningPages + 1) * expectedPageBytes;
        return !read.read().mayHaveLargeReply()
                || (!replies.isStreaming()
                        && (runningPages == 0 || expected <= backPressure.readAheadBytes()));
    }
}
