package io.sierra.cluster.remote;

import io.sierra.cluster.remote.ResponseMemoryLimiter.Reservation;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.routing.PeerCalls;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Sends read requests to remote replicas, trying each until one responds. Blocking and thread-safe.
 * All replicas give the same result, because a request names the end up to which to read.
 */
final class RemoteReadClient implements AutoCloseable {

    /** Time without a response after which the next replica is tried. */
    private static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a node that timed out is tried only after all other replicas. */
    private static final long PENALTY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Pause before all replicas are tried again. */
    private static final long PAUSE_MILLIS = 20;

    /** Limit on in-flight requests per node, so that responses do not delay replication. */
    private static final int MAX_IN_FLIGHT = 32;

    private static final int EXPECTED_BYTES = 128;

    /** Sentinel node index: no replica of the partition is known. */
    private static final int NO_NODE = -1;

    private final PartitionMetadataCache known;
    private final PeerCalls<ReadResponse> calls;
    private final ResponseMemoryLimiter budget;
    private final RemoteTrimHorizons trimHorizons = new RemoteTrimHorizons(InstantSource.system());
    private final Map<Integer, Semaphore> permitsByNode = new ConcurrentHashMap<>();

    /** By node index: the {@link System#nanoTime} until which that node is tried last. */
    private final Map<Integer, Long> penalizedUntil = new ConcurrentHashMap<>();

    RemoteReadClient(
            PartitionMetadataCache known, PeerMessageSender sender, ResponseMemoryLimiter budget) {
        this.known = known;
        this.calls = new PeerCalls<>(sender);
        this.budget = budget;
    }

    RemoteTrimHorizons trimHorizons() {
        return trimHorizons;
    }

    interface RequestFactory {
        ReadRequest create(List<ReadRequest.PartitionBound> parts);
    }

    /**
     * Sends a request for one partition, trying each replica at least once before timing out.
     *
     * @throws PartitionUnreachableException if no replica responds
     */
    ReadResponse.Found ask(ReadRequest request, Duration timeout) throws IOException {
        return search(request.parts(), _ -> request, timeout);
    }

    /** Searches partitions; returns the first response with a match, or else the last response. */
    ReadResponse.Found search(
            List<ReadRequest.PartitionBound> parts, RequestFactory search, Duration timeout)
            throws IOException {
        return ask(parts, search, timeout, found -> found.value() > 0).getLast();
    }

    /** Queries all the given partitions, grouped by node, and returns every response. */
    List<ReadResponse.Found> askAll(
            List<ReadRequest.PartitionBound> parts, RequestFactory search, Duration timeout)
            throws IOException {
        return ask(parts, search, timeout, _ -> false);
    }

    /** Sends requests until all partitions are covered or a response satisfies {@code isEnough}. */
    private List<ReadResponse.Found> ask(
            List<ReadRequest.PartitionBound> parts,
            RequestFactory search,
            Duration timeout,
            Predicate<ReadResponse.Found> isEnough)
            throws IOException {
        long start = System.nanoTime();
        List<ReadRequest.PartitionBound> left = parts;
        List<ReadResponse.Found> answers = new ArrayList<>();
        String reason = "";
        for (int attempt = 0; !left.isEmpty(); attempt++) {
            List<ReadRequest.PartitionBound> unanswered = new ArrayList<>();
            int round = attempt;
            Map<Integer, ReadRequest> requests = new HashMap<>();
            byNode(left, attempt).forEach((node, held) -> requests.put(node, search.create(held)));
            long waitNanos = waitNanos(left.getFirst().partitionId(), start + timeout.toNanos());
            for (Map.Entry<Integer, ReadResponse> asked :
                    askConcurrently(requests, waitNanos).entrySet()) {
                ReadRequest request = Objects.requireNonNull(requests.get(asked.getKey()));
                switch (repeatIfLarge(
                        asked.getKey(), request, asked.getValue(), timeout, waitNanos)) {
                    case ReadResponse.Found found
                            when isIncompleteListing(request, found)
                                    && hasUntriedReplica(request, round) ->
                            unanswered.addAll(request.parts());
                    case ReadResponse.Found found -> {
                        answers.add(found);
                        if (isEnough.test(found)) {
                            return answers;
                        }
                    }
                    case ReadResponse.Unavailable(String why) -> {
                        reason = why;
                        unanswered.addAll(request.parts());
                    }
                    case ReadResponse.TooLarge _ -> {
                        reason = "the response has grown since its memory was reserved";
                        unanswered.addAll(request.parts());
                    }
                }
            }
            left = unanswered;
            if (!left.isEmpty()) {
                pauseOrThrow(left.getFirst().partitionId(), attempt, start, timeout, reason);
            }
        }
        if (answers.isEmpty()) {
            throw new IllegalArgumentException("a remote read requires at least one partition");
        }
        return answers;
    }

    /** Returns true if the responding node is still building its stream catalog. */
    private static boolean isIncompleteListing(ReadRequest request, ReadResponse.Found response) {
        return response.value() < 0
                && (request instanceof ReadRequest.ListStreams
                        || request instanceof ReadRequest.CountEvents
                        || request instanceof ReadRequest.CountPrefix);
    }

    private boolean hasUntriedReplica(ReadRequest request, int attempt) {
        return attempt + 1 < known.holdersOf(request.parts().getFirst().partitionId()).size();
    }

    /**
     * Returns how long to wait for a response. Once every live replica has timed out, the replicas
     * share the remaining time, because a slow read would never finish if it kept being restarted.
     */
    private long waitNanos(int partitionId, long deadlineNanos) {
        long now = System.nanoTime();
        List<Integer> live =
                known.holdersOf(partitionId).stream().filter(node -> !known.isGone(node)).toList();
        return !live.isEmpty() && live.stream().allMatch(node -> isPenalized(node, now))
                ? Math.max(RESPONSE_TIMEOUT_NANOS, (deadlineNanos - now) / live.size())
                : RESPONSE_TIMEOUT_NANOS;
    }

    private void pauseOrThrow(
            int partitionId, int attempt, long startNanos, Duration timeout, String reason)
            throws IOException {
        if (calls.isClosed()) {
            throw new PartitionUnreachableException(partitionId, "this node is shutting down");
        }
        int holders = known.holdersOf(partitionId).size();
        boolean isOver = System.nanoTime() - startNanos >= timeout.toNanos();
        // A replica that times out moves to the end of the order, and may be asked twice before
        // another is asked at all. Each such replica therefore adds one attempt.
        long slow =
                known.holdersOf(partitionId).stream()
                        .filter(node -> isPenalized(node, System.nanoTime()))
                        .count();
        if (isOver && attempt + 1 >= holders + slow) {
            throw new PartitionUnreachableException(
                    partitionId,
                    "none of the nodes %s responded within %d ms: %s"
                            .formatted(known.holdersOf(partitionId), timeout.toMillis(), reason));
        }
        if (holders == 0 || (attempt + 1) % holders == 0) {
            try {
                Thread.sleep(PAUSE_MILLIS);
            } catch (InterruptedException _) {
                throw interrupted();
            }
        }
    }

    /** Groups partitions by the node to query, trying leaders first since followers may lag. */
    private Map<Integer, List<ReadRequest.PartitionBound>> byNode(
            List<ReadRequest.PartitionBound> parts, int attempt) {
        Map<Integer, List<ReadRequest.PartitionBound>> byNode = new HashMap<>();
        for (ReadRequest.PartitionBound part : parts) {
            byNode.computeIfAbsent(holderOf(part.partitionId(), attempt), _ -> new ArrayList<>())
                    .add(part);
        }
        return byNode;
    }

    /** Returns the preferred replica that is up, if there is one. */
    OptionalInt liveHolderOf(int partitionId) {
        long now = System.nanoTime();
        return known.holdersOf(partitionId).stream()
                .filter(node -> !known.isGone(node))
                .sorted(Comparator.comparing(node -> isPenalized(node, now)))
                .mapToInt(Integer::intValue)
                .findFirst();
    }

    private int holderOf(int partitionId, int attempt) {
        List<Integer> holders = known.holdersOf(partitionId);
        if (holders.isEmpty()) {
            return NO_NODE;
        }
        long now = System.nanoTime();
        List<Integer> inOrder = new ArrayList<>();
        holders.stream().filter(node -> !isPenalized(node, now)).forEach(inOrder::add);
        holders.stream().filter(node -> isPenalized(node, now)).forEach(inOrder::add);
        return inOrder.get(attempt % inOrder.size());
    }

    private boolean isPenalized(int node, long nowNanos) {
        Long until = penalizedUntil.get(node);
        return until != null && until - nowNanos > 0;
    }

    /** Repeats a request with reserved memory if its response would contain a large event. */
    private ReadResponse repeatIfLarge(
            int node, ReadRequest request, ReadResponse first, Duration timeout, long waitNanos)
            throws IOException {
        ReadResponse response = first;
        if (!(response instanceof ReadResponse.TooLarge(int lengthBytes))) {
            return response;
        }
        Reservation reservation = reserve(request, lengthBytes, timeout);
        try {
            response = ask(node, out -> request.write(out, lengthBytes), waitNanos);
            trimHorizons.onResponse(request, response);
            if (response instanceof ReadResponse.Found found) {
                reservation.retain();
                return new ReadResponse.Found(found.value(), found.events(), reservation);
            }
            return response;
        } finally {
            reservation.release();
        }
    }

    private Reservation reserve(ReadRequest request, int lengthBytes, Duration timeout)
            throws IOException {
        Reservation reservation;
        try {
            reservation = budget.reserve(lengthBytes, timeout);
        } catch (InterruptedException _) {
            throw interrupted();
        }
        if (reservation == null) {
            throw new PartitionUnreachableException(
                    request.parts().getFirst().partitionId(),
                    "a response of %d bytes does not fit: unsent events from other nodes may use %d bytes"
                            .formatted(lengthBytes, budget.limitBytes()));
        }
        return reservation;
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted while reading from another node");
    }

    ReadResponse ask(int node, ReadRequest request) throws IOException {
        return ask(
                node, out -> request.write(out, ReadResponse.SMALL_BYTES), RESPONSE_TIMEOUT_NANOS);
    }

    ReadResponse ask(int node, ControlRequest request) throws IOException {
        return ask(node, request::write, RESPONSE_TIMEOUT_NANOS);
    }

    private ReadResponse ask(int node, Consumer<MessageWriter> request, long waitNanos)
            throws IOException {
        try (PeerCalls<ReadResponse>.Call call = open(node, request)) {
            send(node, call);
            return await(node, call, waitNanos);
        }
    }

    /** Reads events from one given node. The caller closes the response. */
    ReadResponse.Found readFrom(int node, ReadRequest request) throws IOException {
        if (repeatIfLarge(node, request, ask(node, request), Duration.ZERO, RESPONSE_TIMEOUT_NANOS)
                instanceof ReadResponse.Found found) {
            return found;
        }
        throw new PartitionUnreachableException(
                request.parts().getFirst().partitionId(),
                "node " + node + " cannot serve the read");
    }

    /** Sends one request to each node, and then waits for all responses. */
    Map<Integer, ReadResponse> askConcurrently(Map<Integer, ReadRequest> requests)
            throws IOException {
        return askConcurrently(requests, RESPONSE_TIMEOUT_NANOS);
    }

    private Map<Integer, ReadResponse> askConcurrently(
            Map<Integer, ReadRequest> requests, long waitNanos) throws IOException {
        Map<Integer, PeerCalls<ReadResponse>.Call> opened = new HashMap<>();
        try {
            requests.forEach((node, request) ->
                    opened.put(
                            node, open(node, out -> request.write(out, ReadResponse.SMALL_BYTES))));
            for (var call : opened.entrySet()) {
                send(call.getKey(), call.getValue());
            }
            long deadline = System.nanoTime() + waitNanos;
            Map<Integer, ReadResponse> responses = new HashMap<>();
            for (var call : opened.entrySet()) {
                int node = call.getKey();
                responses.put(node, await(node, call.getValue(), deadline - System.nanoTime()));
            }
            responses.forEach((node, response) ->
                    trimHorizons.onResponse(Objects.requireNonNull(requests.get(node)), response));
            return responses;
        } finally {
            opened.values().forEach(call -> call.close());
        }
    }

    private PeerCalls<ReadResponse>.Call open(int node, Consumer<MessageWriter> request) {
        return calls.open(
                node,
                number -> {
                    MessageWriter out = new MessageWriter(EXPECTED_BYTES);
                    request.accept(out.writeTypeCode(MessageKinds.READ).writeLong(number));
                    return out.toBytes();
                });
    }

    /** Sends a request once the node has fewer than {@link #MAX_IN_FLIGHT}, or fails the call. */
    private void send(int node, PeerCalls<ReadResponse>.Call call) throws IOException {
        if (node == NO_NODE) {
            return;
        }
        Semaphore permits = permitsByNode.computeIfAbsent(node, _ -> new Semaphore(MAX_IN_FLIGHT));
        try {
            if (!permits.tryAcquire(RESPONSE_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)) {
                call.fail("has too many pending reads");
                return;
            }
        } catch (InterruptedException _) {
            throw interrupted();
        }
        call.whenDone(permits::release);
        if (!call.send()) {
            call.fail("is unavailable");
        }
    }

    private ReadResponse await(int node, PeerCalls<ReadResponse>.Call call, long waitNanos)
            throws InterruptedIOException {
        if (node == NO_NODE) {
            return new ReadResponse.Unavailable("no node is known to have a replica");
        }
        try {
            ReadResponse response = call.await(waitNanos);
            if (response != null) {
                return response;
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return new ReadResponse.Unavailable(String.valueOf(e.getMessage()));
        }
        penalizedUntil.put(node, System.nanoTime() + PENALTY_NANOS);
        return new ReadResponse.Unavailable("node " + node + " is not responding");
    }

    /** Handles a response whose type byte has already been read. */
    void onResponse(int node, MessageReader in) {
        calls.onReply(node, in.readLong(), ReadResponse.read(in));
    }

    boolean awaitsResponse(long number) {
        return calls.isInFlight(number);
    }

    /** Fails all requests in flight to a node. */
    void onGone(int node) {
        calls.onNodeDown(node);
    }

    /** Fails all requests in flight. */
    @Override
    public void close() {
        calls.close();
    }
}
