package io.sierra.cluster.routing;

import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An {@link AppendRouter} whose log, network and clock are controlled by the test. */
final class RouterTestNode {
    static final Partitioning PARTITIONING = new Partitioning(4, 2);
    static final Duration TIMEOUT = Duration.ofSeconds(5);
    static final long NOW_MILLIS = 1_700_000_000_000L;

    record Sent(int from, int to, byte[] message) {}

    final int index;
    final AppendRouter router;

    /** Leaders by partition id, as this node sees them. */
    final int[] leaders = new int[PARTITIONING.partitionCount()];

    /** Appends that the local log has accepted but not yet answered. */
    final Deque<AppendRequest> accepted = new ArrayDeque<>();

    /** Failure with which the local log rejects appends; null to accept them. */
    @Nullable Failure rejection;

    /** Whether the {@link AppendFeatureGate} lets appends pass. */
    boolean isGateOpen = true;

    /** Messages that this node has sent and that await delivery. */
    final Deque<Sent> sent = new ArrayDeque<>();

    /** The node to which large messages stay queued in {@link #stalled}. */
    int frozenNode = LeaderLookup.NONE;

    final List<StreamedMessage> stalled = new ArrayList<>();

    boolean canSend = true;
    long nowNanos = Long.MAX_VALUE - 1_000_000; // starts near overflow

    /** The committed end that this node's readers see. */
    long visibleEnd = Long.MAX_VALUE;

    private final TreeMap<Long, List<Runnable>> waitingForEnd = new TreeMap<>();

    RouterTestNode(int index) {
        this.index = index;
        Arrays.fill(leaders, LeaderLookup.NONE);
        Random random = new Random(index);
        router =
                new AppendRouter(
                        PARTITIONING,
                        index,
                        partitionId -> leaders[partitionId],
                        this::accept,
                        (_, _) -> isGateOpen,
                        new TestSender(),
                        new TestVisibility(),
                        TIMEOUT,
                        () -> nowNanos,
                        InstantSource.fixed(Instant.ofEpochMilli(NOW_MILLIS)),
                        () -> random);
    }

    private @Nullable Failure accept(AppendRequest request) {
        if (rejection == null) {
            accepted.add(request);
        }
        return rejection;
    }

    private final class TestSender implements PeerMessageSender {
        @Override
        public boolean send(int node, byte[] message) {
            if (canSend) {
                sent.add(new Sent(index, node, message));
            }
            return canSend;
        }

        @Override
        public boolean stream(int node, StreamedMessage message) {
            return node == frozenNode
                    ? stalled.add(message)
                    : PeerMessageSender.super.stream(node, message);
        }
    }

    private final class TestVisibility implements CommitVisibility {
        @Override
        public long committedEnd(int partitionId) {
            return visibleEnd;
        }

        @Override
        public void whenVisible(int partitionId, long endSequence, Runnable then) {
            if (endSequence <= visibleEnd) {
                then.run();
            } else {
                waitingForEnd.computeIfAbsent(endSequence, _ -> new ArrayList<>()).add(then);
            }
        }
    }

    void showUpTo(long endSequence) {
        visibleEnd = endSequence;
        var shown = waitingForEnd.headMap(endSequence, /* inclusive= */ true);
        List<Runnable> due = shown.values().stream().flatMap(List::stream).toList();
        shown.clear();
        due.forEach(Runnable::run);
    }

    void setLeader(int partitionId, int leader) {
        leaders[partitionId] = leader;
        router.onLeaderChanged(partitionId);
    }

    void pass(Duration time) {
        nowNanos += time.toNanos();
        router.onTick(nowNanos);
    }

    /** Delivers the pending messages from this node to another node. */
    void deliverTo(RouterTestNode other) {
        for (int count = sent.size(); count > 0; count--) {
            Sent next = sent.remove();
            if (next.to() == other.index) {
                other.router.onMessage(index, next.message());
            } else {
                sent.add(next);
            }
        }
    }

    /** Completes the oldest accepted append at the given sequence. */
    AppendResult store(long sequence) {
        AppendRequest request = accepted.remove();
        AppendResult result = appended(request, sequence);
        answer(request, result);
        return result;
    }

    static AppendResult appended(AppendRequest request, long sequence) {
        var event = request.events().getFirst();
        return new AppendResult.Appended(
                request.partitionKey(),
                PARTITIONING.partitionOf(request.partitionKey()),
                sequence,
                List.of(
                        new AppendedEvent(
                                Objects.requireNonNull(event.id()),
                                event.streamId(),
                                sequence,
                                event.timestampMillis())));
    }

    /** Fails the oldest accepted append. */
    void reject(Failure failure) {
        answer(accepted.remove(), new Refused(failure));
    }

    static void answer(AppendRequest request, AppendResult result) {
        request.sink().onCompleted(request, result);
        request.sink().flush();
    }
}
