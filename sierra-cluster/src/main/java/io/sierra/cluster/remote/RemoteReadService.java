package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.ColdReadPool;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StreamListNotReadyException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves other nodes' read requests from the local store, on threads that never read remotely. */
final class RemoteReadService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteReadService.class);

    /** Approximate size limit of the events in a response; a single event may exceed it. */
    static final int PAGE_BYTES = 100_000;

    /** Number of reader threads, which may block on the disk. */
    private static final int THREADS = 4;

    /** Maximum number of queued requests; each takes a few hundred bytes. */
    private static final int MAX_WAITING = 1_000;

    /** Maximum number of streams per response, which amounts to about {@link #PAGE_BYTES}. */
    private static final int MAX_LISTED = 1_000;

    private static final byte[] NO_PREFIX = {};

    private final EventReader store;
    private final IntPredicate canServe;
    private final PeerMessageSender sender;
    private final int partitionCount;
    private final ThreadPoolExecutor threads;

    private final ColdReadPool archiveThreads =
            new ColdReadPool(
                    Thread.ofPlatform().daemon().name("sierra-archive-remote-read-", 0).factory(),
                    MAX_WAITING);

    RemoteReadService(
            EventReader store,
            IntPredicate canServe,
            int partitionCount,
            PeerMessageSender sender) {
        this.store = store;
        this.canServe = canServe;
        this.partitionCount = partitionCount;
        this.sender = sender;
        this.threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        10,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(MAX_WAITING),
                        Thread.ofPlatform().daemon().name("sierra-remote-read-", 0).factory());
        this.threads.allowCoreThreadTimeOut(true);
    }

    /** Queues a request whose type byte has already been read. Never blocks. */
    void onRequest(int node, MessageReader in) {
        long number = in.readLong();
        try {
            threads.execute(() -> answer(node, number, in));
        } catch (RejectedExecutionException _) {
            reject(node, number, "the node has too many pending reads");
        }
    }

    private void answer(int node, long number, MessageReader in) {
        ReadRequest request;
        long allowedBytes;
        try {
            ReadRequest head = ReadRequest.read(in);
            allowedBytes = in.hasMore() ? in.readVarLong() : Long.MAX_VALUE;
            request = head.withQueryFrom(in).withStartsFrom(in);
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a read request from node {}: {}", node, e.toString());
            reject(node, number, e.toString());
            return;
        }
        ReaderPoolGuard.runWithoutColdStorage(() -> answer(node, number, request, allowedBytes));
    }

    private void answer(int node, long number, ReadRequest request, long allowedBytes) {
        MessageWriter found =
                ReadResponse.begin(number)
                        .writeTypeCode(
                                request.hasStart() ? ReadResponse.FOUND_SINCE : ReadResponse.FOUND);
        try (EventPageWriter page = new EventPageWriter(found, allowedBytes)) {
            MessageWriter response = buildResponse(request, number, found, page);
            if (response.equals(found) && page.hasLargeEvent()) {
                var _ = sender.stream(node, page.takeStreamedResponse());
            } else {
                send(node, response);
            }
        } catch (ReaderPoolGuard.InArchiveException _) {
            archiveThreads.submit(
                    () -> answer(node, number, request, allowedBytes),
                    () ->
                            reject(
                                    node,
                                    number,
                                    "the node has too many pending reads from cold storage"));
        } catch (IOException e) {
            LOG.warn("a read request from node {} failed: {}", node, e.toString());
            reject(node, number, String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            LOG.warn("a read request from node {} failed", node, e);
            reject(node, number, e.toString());
        }
    }

    private void reject(int node, long number, String reason) {
        send(node, ReadResponse.unavailable(number, reason));
    }

    /** Sends a response; if the response is lost, the requesting node retries. */
    private void send(int node, MessageWriter out) {
        var _ = sender.send(node, out.toBytes());
    }

    private MessageWriter buildResponse(
            ReadRequest request, long number, MessageWriter out, EventPageWriter page)
            throws IOException {
        String reason = unavailableReason(request.parts());
        if (reason != null) {
            return ReadResponse.unavailable(number, reason);
        }
        ReadResponse.finishFoundResponse(out, executeRead(request, out, page));
        if (request.hasStart()) {
            out.writeLong(trimHorizonMillis(request));
        }
        if (page.rejectedBytes() > 0) {
            return ReadResponse.begin(number)
                    .writeTypeCode(ReadResponse.TOO_LARGE)
                    .writeVarLong(page.rejectedBytes());
        }
        // Check again: this read may have discovered corruption, and so be incomplete.
        reason = unavailableReason(request.parts());
        return reason == null ? out : ReadResponse.unavailable(number, reason);
    }

    /** Returns the latest horizon of the partitions that a request has scanned. */
    private long trimHorizonMillis(ReadRequest request) throws IOException {
        long latest = 0;
        for (int partitionId : request.scannedPartitionIds()) {
            if (canServe.test(partitionId)) {
                latest = Math.max(latest, store.trimHorizonMillis(partitionId));
            }
        }
        return latest;
    }

    /** Returns why this node cannot serve the request, or null if it can. */
    private @Nullable String unavailableReason(List<ReadRequest.PartitionBound> parts) {
        for (ReadRequest.PartitionBound part : parts) {
            int id = part.partitionId();
            if (!canServe.test(id)) {
                return "partition " + id + " is offline or still loading on that node";
            }
            if (store.watermark(id) < part.end()) {
                return "partition " + id + " has not caught up on that node";
            }
        }
        return null;
    }

    private long executeRead(ReadRequest request, MessageWriter out, EventPageWriter page)
            throws IOException {
        return switch (request) {
            case ReadRequest.StreamEvents asked ->
                    store.scanStream(
                            asked.streamId(),
                            asked.key(),
                            asked.range(),
                            asked.count(),
                            asked.part().end(),
                            page);
            case ReadRequest.PartitionEvents asked ->
                    store.scanPartition(
                            asked.part().partitionId(),
                            asked.range(),
                            asked.count(),
                            asked.part().end(),
                            ScanSkipPolicy.of(asked.query(), page::onSkipped)
                                    .withBudget(new ScanSkipBudget()),
                            page);
            case ReadRequest.ScanBatch batch -> {
                new ScanBatchReader(
                                store,
                                batch,
                                scan ->
                                        unavailableReason(
                                                        List.of(
                                                                new ReadRequest.PartitionBound(
                                                                        scan.partitionId(),
                                                                        scan.watermark())))
                                                == null)
                        .writeTo(out);
                yield 0;
            }
            case ReadRequest.StreamLookup lookup -> lookUp(lookup, out);
            case ReadRequest.ExpiredEvents asked when !asked.needsVersions() -> {
                ExpiredRangeCodec.writeWithLossTime(asked.readFrom(store), out);
                yield 0;
            }
            case ReadRequest.ExpiredEvents asked -> {
                ExpiredRangeCodec.write(asked.readFrom(store), out);
                if (asked.end() == asked.first() + 1) {
                    ExpiredRangeCodec.writeLoss(
                            store.lostRange(asked.part().partitionId(), asked.first()), out);
                }
                yield 0;
            }
            case ReadRequest.FindEvent find -> asNumber(findEvent(find, page));
            case ReadRequest.FindStream find -> asNumber(findStream(find));
            case ReadRequest.ListStreams list -> listStreams(list, out);
            case ReadRequest.CountEvents count ->
                    countEvents(NO_PREFIX, count.by(), count.parts(), out);
            case ReadRequest.CountPrefix count ->
                    countEvents(count.prefix(), EventGrouping.NONE, count.parts(), out);
        };
    }

    private boolean findEvent(ReadRequest.FindEvent find, EventVisitor page) throws IOException {
        boolean[] isFound = {false};
        try {
            var _ =
                    store.get(
                            find.id(),
                            event -> {
                                // Any other replica may lag, and so have missed an erasure.
                                isFound[0] = includes(find, event.partitionId());
                                return isFound[0] && page.onEvent(event);
                            });
        } catch (PartitionFailedException e) {
            throwIfRequested(e, find);
        }
        return isFound[0];
    }

    private boolean findStream(ReadRequest.FindStream find) throws IOException {
        try {
            return store.hasStream(find.streamId(), endsOf(find.parts()));
        } catch (PartitionFailedException e) {
            throwIfRequested(e, find);
            return false;
        }
    }

    /**
     * Throws a failure only if the request includes its partition. A search that finds nothing
     * reports any offline partition of the store, even one that was not requested.
     */
    private static void throwIfRequested(PartitionFailedException failure, ReadRequest request)
            throws PartitionFailedException {
        if (includes(request, failure.partitionId())) {
            throw failure;
        }
    }

    private static boolean includes(ReadRequest request, int partitionId) {
        return request.parts().stream().anyMatch(part -> part.partitionId() == partitionId);
    }

    private long lookUp(ReadRequest.StreamLookup lookup, MessageWriter out) throws IOException {
        StreamId streamId = lookup.streamId();
        long end = lookup.part().end();
        return switch (lookup.property()) {
            case LAST_VERSION -> store.streamVersion(streamId, lookup.key(), end);
            case GENERATION_START -> store.generationStartVersion(streamId, lookup.key(), end);
            case TRIM_HISTORY -> {
                TrimTombstoneMetadata history =
                        store.latestTrimMetadata(streamId, lookup.key(), end);
                out.writeLong(history.previousNumber());
                yield history.latestMillis();
            }
        };
    }

    private long[] endsOf(List<ReadRequest.PartitionBound> parts) {
        long[] ends = new long[partitionCount];
        parts.forEach(part -> ends[part.partitionId()] = part.end());
        return ends;
    }

    /** Writes a page of streams; returns 0, or minus the number of segments not yet catalogued. */
    private long listStreams(ReadRequest.ListStreams list, MessageWriter out) throws IOException {
        int count = Math.clamp(list.count(), 1, MAX_LISTED);
        try {
            StreamPageCodec.write(
                    store.listStreams(list.range(), count, endsOf(list.parts())), out);
            return 0;
        } catch (StreamListNotReadyException e) {
            return -Math.max(1, e.segmentsLeft());
        }
    }

    /** Writes event counts; the result has the same meaning as in {@link #listStreams}. */
    private long countEvents(
            byte[] prefix,
            EventGrouping by,
            List<ReadRequest.PartitionBound> parts,
            MessageWriter out)
            throws IOException {
        try {
            EventCountsCodec.write(store.countEvents(prefix, by, endsOf(parts)), out);
            return 0;
        } catch (StreamListNotReadyException e) {
            return -Math.max(1, e.segmentsLeft());
        }
    }

    private static long asNumber(boolean value) {
        return value ? 1 : 0;
    }

    /** Waits for running reads to finish, after which the store may be closed. */
    @Override
    public void close() {
        threads.shutdown();
        archiveThreads.shutdown();
        try {
            var _ = threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            archiveThreads.awaitTermination();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
