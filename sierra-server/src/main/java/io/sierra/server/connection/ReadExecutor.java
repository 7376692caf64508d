package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.cluster.remote.OlderReleaseException;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.AuthorizedReader;
import io.sierra.server.access.User;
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

/** Carries reads out, mostly on the reader threads. */
final class ReadExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ReadExecutor.class);

    private final Node node;
    private final EventReader reader;
    private final ByteBufAllocator allocator;
    private final int pageBytes;
    private final MemoryBudget memory;

    /** Reads of a node with one of its readers. */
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

    /** A prefetcher for one thread. */
    Prefetcher prefetcher() {
        return new Prefetcher(reader.readAhead());
    }

    /** Fetches the data of several reads at once. */
    static final class Prefetcher {
        private final ReadAhead ahead;

        private Prefetcher(ReadAhead ahead) {
            this.ahead = ahead;
        }

        /** Fetches data for reads that will be carried out. */
        void prefetch(List<PendingRead> reads) {
            for (int i = 0; i < reads.size(); i++) {
                PendingRead read = reads.get(i);
                read.read().announce(read.partitionId(), ahead);
            }
            ahead.fetch();
            for (int i = 0; i < reads.size(); i++) {
                reads.get(i).giveHint(ahead.hint(i));
            }
        }
    }

    /** End of an attempt to carry a read out. */
    enum Outcome {
        /** The read has its result. */
        DONE,
        /** It has to ask another node, or takes long. */
        ELSEWHERE,
        /** It has to read the archive. */
        IN_ARCHIVE
    }

    /** Gives the read its result. Corruption and the like fail this read and nothing else. */
    Outcome execute(PendingRead read) {
        Frames out = null;
        try {
            int longFromBytes = memory.longReplyBytes();
            ReadContext context = contextOf(read, longFromBytes);
            out = context.newFrames();
            read.read().answer(context, new RespWriter(out, read.version(), longFromBytes));
            requireService(read.partitionId());
            read.succeed(out);
        } catch (ElsewhereException _) {
            release(out);
            return Outcome.ELSEWHERE;
        } catch (SharedThreads.InArchiveException _) {
            release(out);
            return Outcome.IN_ARCHIVE;
        } catch (RefusedException e) {
            release(out);
            read.fail(e.text());
        } catch (LongRead.AbandonedException e) {
            release(out);
            read.fail("ERR " + e.getMessage());
        } catch (IOException | RuntimeException | Error e) {
            // Catches an Error, too: whatever a read meets, its client gets an answer.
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

    private ReadContext contextOf(PendingRead read, int longFromBytes) {
        User limits = read.limits();
        return new ReadContext(
                node,
                limits == null ? reader : new AuthorizedReader(reader, limits),
                read.partitionId(),
                read.watermark(),
                read.ends(),
                read.hint(),
                pageBytes,
                longFromBytes,
                allocator);
    }

    /** Logs a failure. An {@link IOException} needs no trace: it names the file and its problem. */
    private static void log(PendingRead read, Throwable failure) {
        switch (failure) {
            case PartitionLoadingException _, ListIncompleteException _ -> {}
            case OlderReleaseException _ -> {} // a refusal, not a failure
            case OutOfMemoryError _ -> {} // outside of the heap; the client is told
            case IOException broken ->
                    LOG.warn("{} failed: {}", read.command().name(), broken.toString());
            default -> LOG.warn("{} failed", read.command().name(), failure);
        }
    }

    /**
     * Fails if the partition has gone out of service while the read was waiting: another read may
     * have met a corrupt index, which then was rebuilt without what is lost.
     */
    private void requireService(int partitionId) throws PartitionFailedException {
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
