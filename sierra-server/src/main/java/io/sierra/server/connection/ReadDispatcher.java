package io.sierra.server.connection;

import io.netty.channel.Channel;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hands the reads of one connection to the readers, as many as there should be room for the replies
 * of: a client that does not read its replies must not fill the memory.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadDispatcher {
    /** Reads of one connection that may be with the readers at once. */
    private static final int MAX_RUNNING = 32;

    private final ReaderPool readers;
    private final ReadOrder order;
    private final Channel channel;

    /** Size of the next page, guessed from the last one. */
    private long expectedPageBytes;

    /** Reads that are handed on together. */
    private final List<PendingRead> started = new ArrayList<>(MAX_RUNNING);

    private int running;
    private int runningPages;
    private int unfinished;
    private int unfinishedEventReads;
    private int unfinishedLists;
    private @Nullable PendingRead next;

    ReadDispatcher(FrontEndOptions options, ReaderPool readers, ReadOrder order, Channel channel) {
        this.readers = readers;
        this.order = order;
        this.channel = channel;
        this.expectedPageBytes = options.pageBytes();
    }

    /** Takes a read that was parsed. */
    void onRead(PendingRead read, long watermark) {
        unfinished++;
        unfinishedLists += read.read() instanceof Read.Listing ? 1 : 0;
        if (read.read().eventId() != null) {
            unfinishedEventReads++;
        }
        order.onRead(read, watermark);
    }

    /** Hands on reads that may start; returns whether some are done already. */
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

    /** Answers reads that may start, or adds them to {@link #started}; whether some are done. */
    private boolean start() {
        boolean done = false;
        PendingRead read = next == null ? order.pollReady() : next;
        while (read != null && hasRoomFor(read)) {
            running++;
            runningPages += read.read().isPage() ? 1 : 0;
            if (read.error() != null) {
                read.onEventLoop();
                done = true;
            } else if (read.read().needsNoReader()) {
                readers.answer(read);
                read.onEventLoop();
                done = true;
            } else {
                started.add(read);
            }
            read = order.pollReady();
        }
        next = read;
        return done;
    }

    /** Notes that a reader has finished. */
    void onDone(PendingRead read, int replyBytes) {
        running--;
        unfinished--;
        unfinishedLists -= read.read() instanceof Read.Listing ? 1 : 0;
        if (read.read().isPage()) {
            runningPages--;
            expectedPageBytes = replyBytes;
        }
        if (read.read().eventId() != null) {
            unfinishedEventReads--;
        }
    }

    /**
     * Whether an EGET is under way. It has no watermark that would hide a later append with a given
     * id from it.
     */
    boolean hasEventReads() {
        return unfinishedEventReads > 0;
    }

    /**
     * Whether a read is under way that would see any later append: it is held, see {@link
     * ReadOrder}, or is a {@link Read.Listing}.
     */
    boolean hasUnboundedReads() {
        return unfinishedLists > 0 || order.hasHeldReads();
    }

    /** Whether a read is under way. */
    boolean hasReads() {
        return unfinished > 0;
    }

    private boolean hasRoomFor(PendingRead read) {
        if (running == MAX_RUNNING || !channel.isWritable()) {
            return false;
        }
        long expected = (runningPages + 1) * expectedPageBytes;
        return !read.read().isPage()
                || runningPages == 0
                || expected <= channel.bytesBeforeUnwritable();
    }
}
