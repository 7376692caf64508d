package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.cluster.remote.OlderReleaseException;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.AuthorizedReader;
import io.sierra.server.access.User;
import io.sierra.server.connection.internal.PiecewiseRead;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.ReadFailures;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes a read on the calling thread and turns exceptions into error replies. */
final class ReadExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ReadExecutor.class);

    private final Node node;
    private final EventReader reader;
    private final ByteBufAllocator allocator;
    private final int pageBytes;
    private final MemoryBudget memory;

    ReadExecutor(
            Node node,
            EventReader reader,
            FrontEndOptions options,
            ByteBufAllocator allocator,
            MemoryBudget memory) {
        this.node = node;
        this.reader = reader;
        this.allocator = allocator;
        this.pageBytes = options.pageBytes();
        this.memory = memory;
    }

    Prefetcher prefetcher() {
        return new Prefetcher(reader.readAhead());
    }

    static final class Prefetcher {
        private final ReadAhead ahead;

        private Prefetcher(ReadAhead ahead) {
            this.ahead = ahead;
        }

        void prefetch(List<PendingRead> reads) {
            for (int i = 0; i < reads.size(); i++) {
                PendingRead read = reads.get(i);
                read.read().announce(read.partitionId(), ahead);
            }
            ahead.fetch();
            for (int i = 0; i < reads.size(); i++) {
                reads.get(i).setHint(ahead.hint(i));
            }
        }
    }

    enum Outcome {
        DONE,
        /** The read needs another node or takes long, and must be retried on a dedicated thread. */
        NEEDS_OWN_THREAD,
        NEEDS_COLD_STORAGE
    }

    /** Executes a read. A failure, such as corruption, affects only this read. */
    Outcome execute(PendingRead read) {
        return execute(read, reader);
    }

    /** Executes a read if that needs no file, and returns true in that case. Never blocks. */
    boolean executeFromCache(PendingRead read) {
        EventReader cached = read.read().cachedIn(node, read.watermark());
        return cached != null && execute(read, cached) == Outcome.DONE;
    }

    private Outcome execute(PendingRead read, EventReader source) {
        Frames out = null;
        try {
            int longFromBytes = memory.longReplyBytes();
            ReadContext context = contextOf(read, source, longFromBytes);
            out = context.newFrames();
            RespWriter writer = new RespWriter(out, read.version(), longFromBytes);
            if (read.read() instanceof PiecewiseRead piecewise) {
                ByteBuf bytes = out.bytes();
                read.setGap(/* rest= */ null, 0);
                piecewise.answer(context, writer, rest -> read.setGap(rest, bytes.writerIndex()));
            } else {
                read.read().answer(context, writer);
            }
            requireOnline(read.partitionId());
            read.succeed(out);
        } catch (ElsewhereException _) {
            release(out);
            return Outcome.NEEDS_OWN_THREAD;
        } catch (SharedThreads.InArchiveException _) {
            release(out);
            return Outcome.NEEDS_COLD_STORAGE;
        } catch (RefusedException e) {
            release(out);
            read.fail(e.text());
        } catch (LongRead.AbandonedException e) {
            release(out);
            read.fail("ERR " + e.getMessage());
        } catch (IOException | RuntimeException | Error e) {
            // Also catch Error, so that the client always gets a reply.
            release(out);
            log(read, e);
            read.fail(ErrorReplies.of(failureOf(e)));
        }
        return Outcome.DONE;
    }

    private static void release(@Nullable Frames out) {
        if (out != null) {
            out.release();
        }
    }

    private ReadContext contextOf(PendingRead read, EventReader source, int longFromBytes) {
        User limits = read.limits();
        return new ReadContext(
                node,
                limits == null ? source : new AuthorizedReader(source, limits),
                read.partitionId(),
                read.watermark(),
                read.ends(),
                read.hint(),
                pageBytes,
                longFromBytes,
                allocator);
    }

    /** Logs a failure. An {@link IOException} names the file and problem, so it needs no trace. */
    private static void log(PendingRead read, Throwable failure) {
        switch (failure) {
            case PartitionLoadingException _, ListIncompleteException _ -> {}
            case OlderReleaseException _ -> {} // an expected rejection
            case OutOfMemoryError _ -> {} // out of direct memory; the client gets an error
            case IOException broken ->
                    LOG.warn("{} failed: {}", read.command().name(), broken.toString());
            default -> LOG.warn("{} failed", read.command().name(), failure);
        }
    }

    /**
     * Fails if the partition went offline while the read was queued: another read may have found a
     * corrupt index, and the rebuilt index lacks the lost events.
     */
    private void requireOnline(int partitionId) throws PartitionFailedException {
        if (partitionId != Read.ANY_PARTITION
                && node.failureOf(partitionId)
                        instanceof Failure.PartitionFailed(int id, String reason)) {
            throw new PartitionFailedException(id, reason, null);
        }
    }

    private Failure failureOf(Throwable e) {
        return e instanceof OutOfMemoryError ? memory.full() : ReadFailures.of(e);
    }
}
