package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.AuthorizedEventReader;
import io.sierra.server.access.User;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.WouldBlockException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes a read on the calling thread and turns exceptions into error replies. */
final class ReadRequestExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ReadRequestExecutor.class);

    private final Node node;
    private final EventReader reader;
    private final ByteBufAllocator allocator;
    private final int pageBytes;
    private final MemoryBudget memory;

    ReadRequestExecutor(
            Node node,
            EventReader reader,
            FrontEndOptions options,
            ByteBufAllocator allocator,
            MemoryBudget memory) {
        this.node = node;
        this.reader = reader;
        this.allocator = allocator;
        this.pageBytes = options.reads().pageBytes();
        this.memory = memory;
    }

    Prefetcher prefetcher() {
        return new Prefetcher(reader.newPrefetcher());
    }

    static final class Prefetcher {
        private final BatchReadPrefetcher ahead;

        private Prefetcher(BatchReadPrefetcher ahead) {
            this.ahead = ahead;
        }

        void prefetch(List<PendingRead> reads) {
            for (int i = 0; i < reads.size(); i++) {
                PendingRead read = reads.get(i);
                read.read().registerPrefetch(read.partitionId(), ahead);
            }
            ahead.fetch();
            for (int i = 0; i < reads.size(); i++) {
                reads.get(i).setHint(ahead.lookupResult(i));
            }
        }
    }

    enum Outcome {
        DONE,
        /** The read needs another node or takes long, and must be retried on a dedicated thread. */
        NEEDS_OWN_THREAD,
        NEEDS_COLD_STORAGE
    }

    boolean needsNoReader(PendingRead read) {
        return read.read().needsOnlyWatermark(node);
    }

    /** Executes a read. A failure, such as corruption, affects only this read. */
    Outcome execute(PendingRead read) {
        return execute(read, reader);
    }

    /** Executes a read if that needs no file, and returns true in that case. Never blocks. */
    boolean executeFromCache(PendingRead read) {
        EventReader cached = read.read().cacheReader(node, read.watermark());
        return cached != null && execute(read, cached) == Outcome.DONE;
    }

    private Outcome execute(PendingRead read, EventReader source) {
        RespBuffer out = null;
        try {
            int longFromBytes = memory.streamingThresholdBytes();
            ReadContext context = contextOf(read, source, longFromBytes);
            out = context.newBuffer();
            RespWriter writer = new RespWriter(out, read.version(), longFromBytes);
            if (read.read() instanceof ChunkedReadRequest piecewise) {
                ByteBuf bytes = out.bytes();
                read.setGap(/* rest= */ null, 0);
                piecewise.writeReply(
                        context, writer, rest -> read.setGap(rest, bytes.writerIndex()));
            } else {
                read.read().writeReply(context, writer);
            }
            requireOnline(read.partitionId());
            if (!read.isPartlySent() && !memory.admitsReply(out.heldBytes())) {
                throw new CommandRejectedException(memory.memoryFullFailure());
            }
            read.succeed(out);
        } catch (WouldBlockException _) {
            release(out);
            return Outcome.NEEDS_OWN_THREAD;
        } catch (ReadBarrierNeededException e) {
            release(out);
            read.needPartitions(e.partitionIds());
        } catch (ReaderPoolGuard.InArchiveException _) {
            release(out);
            return Outcome.NEEDS_COLD_STORAGE;
        } catch (CommandRejectedException e) {
            release(out);
            read.fail(e.errorReply());
        } catch (ReadCancellation.AbandonedException e) {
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

    private static void release(@Nullable RespBuffer out) {
        if (out != null) {
            out.release();
        }
    }

    private ReadContext contextOf(PendingRead read, EventReader source, int longFromBytes) {
        User limits = read.limits();
        return new ReadContext(
                node,
                limits == null ? source : new AuthorizedEventReader(source, limits),
                read.partitionId(),
                read.watermark(),
                read.ends(),
                read.isGuarded() ? read.currentPartitions() : null,
                read.hint(),
                pageBytes,
                longFromBytes,
                allocator);
    }

    /** Logs a failure. An {@link IOException} names the file and problem, so it needs no trace. */
    private static void log(PendingRead read, Throwable failure) {
        switch (failure) {
            case PartitionLoadingException _, StreamListNotReadyException _ -> {}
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
        if (partitionId != ClientReadRequest.ANY_PARTITION
                && node.failureOf(partitionId)
                        instanceof Failure.PartitionFailed(int id, String reason)) {
            throw new PartitionFailedException(id, reason, null);
        }
    }

    private Failure failureOf(Throwable e) {
        return e instanceof OutOfMemoryError
                ? memory.memoryFullFailure()
                : ReadExceptionMapper.toFailure(e);
    }
}
