package io.sierra.client.internal.subscription;

import io.sierra.client.Appended;
import io.sierra.client.Positions;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a subscription's events and tracks its checkpoints across connections. The
 * subscription's thread owns it; other threads may read the checkpoints.
 */
final class SubscriptionCursor {
    final SubscriptionFilter scope;
    final PositionWaiters waits = new PositionWaiters();

    /** Receives each checkpoint before which all events were delivered or filtered out. */
    BiConsumer<Integer, AnchoredCheckpoint> listener = (partition, checkpoint) -> {};

    /** Increases whenever data arrives that may omit newly trimmed events. */
    long batch;

    /** The check of a subscription to a single stream that needs every event; otherwise null. */
    @Nullable StreamGapCheck streamCheck;

    /** The consumer's start, by the server's clock. Earlier trims hide their events. */
    @Published volatile long startMillis;

    /** True once the subscription has caught up, and so has passed all earlier trims. */
    @Published volatile boolean hasCaughtUp;

    private final Consumer<StoredEvent> handler;

    /** The checkpoints by partition; absent for partitions that start at 0. */
    private final Map<Integer, AnchoredCheckpoint> partitions = new ConcurrentHashMap<>();

    /**
     * The checkpoint by version, if the subscription is to a single stream. It covers only versions
     * that have existed, whereas the subscription may start at a future version.
     */
    @Published private volatile AnchoredCheckpoint stream;

    SubscriptionCursor(SubscriptionFilter scope, Positions start, Consumer<StoredEvent> handler) {
        this.scope = scope;
        this.handler = handler;
        this.startMillis = AnchoredPositions.startOf(start.next());
        this.stream =
                scope.stream() == null
                        ? AnchoredCheckpoint.START
                        : AnchoredPositions.streamOf(start.next());
        partitions.putAll(AnchoredPositions.checkpointsOf(start.next()));
        partitions.values().removeIf(checkpoint -> checkpoint.position() <= 0);
    }

    /** Returns the subscribed stream, or this partition if the subscription is to partitions. */
    ScanTarget logOf(int partition) {
        String name = scope.stream();
        return name == null
                ? ScanTarget.ofPartition(partition)
                : ScanTarget.ofStream(name, AppendRequest.keyOf(name));
    }

    AnchoredCheckpoint at(int partition) {
        return partitions.getOrDefault(partition, AnchoredCheckpoint.START);
    }

    AnchoredCheckpoint at(ScanTarget log) {
        return log.isStream() ? stream.withPosition(nextVersion()) : at(log.partition());
    }

    /** Leaves a negative start for the server to reject. */
    private long nextVersion() {
        long first = scope.fromVersion();
        return first < 0 ? first : Math.max(first, stream.position());
    }

    /** Fixes the start. A read from the beginning of a stream accepts its earlier deletions. */
    void start(long serverMillis) throws IOException {
        if (streamCheck != null && nextVersion() == 0) {
            stream = AnchoredCheckpoint.at(streamCheck.startOfGeneration());
        }
        startMillis = serverMillis;
    }

    /** Returns true if a single stream starts after versions that the checkpoint does not cover. */
    boolean startsAhead() {
        return stream.position() < scope.fromVersion();
    }

    /** Returns true if the append is delivered or skipped. A stream's gaps have no sequences. */
    boolean isPast(Appended appended) {
        return at(appended.partition()).position() > appended.lastSequence()
                || (appended.stream().equals(scope.stream())
                        && nextVersion() > appended.lastVersion());
    }

    Positions positions() {
        long start = hasCaughtUp ? 0 : startMillis; // read before the checkpoints
        return new Positions(new AnchoredPositions(Map.copyOf(partitions), start, stream));
    }

    /** Returns the checkpoints that have passed events. */
    Map<ScanTarget, AnchoredCheckpoint> passed() {
        Map<ScanTarget, AnchoredCheckpoint> passed = new LinkedHashMap<>();
        if (scope.stream() == null) {
            for (int partition : new TreeMap<>(partitions).keySet()) {
                if (scope.includes(partition)) {
                    passed.put(logOf(partition), at(partition));
                }
            }
        } else if (stream.position() > 0) {
            passed.put(logOf(0), stream);
        }
        return passed;
    }

    void deliver(StoredEvent event) throws IOException {
        checkStream(event.version());
        handler.accept(event);
        if (scope.stream() != null) {
            stream = AnchoredCheckpoint.afterVersion(event.version(), event.id());
        }
        advance(event.partition(), AnchoredCheckpoint.after(event));
    }

    /** Passes filtered events or adopts a later anchor. Never moves back. */
    void skipTo(ScanTarget log, AnchoredCheckpoint checkpoint) throws IOException {
        checkStream(checkpoint.position());
        if (log.isStream()) {
            stream = stream.max(checkpoint);
            waits.onMoved();
            return;
        }
        AnchoredCheckpoint later = at(log).max(checkpoint);
        if (!later.equals(at(log))) {
            advance(log.partition(), later);
        }
    }

    private void checkStream(long version) throws IOException {
        if (streamCheck != null && nextVersion() < version) {
            streamCheck.beforeSkip(nextVersion(), batch);
        }
    }

    private void advance(int partition, AnchoredCheckpoint checkpoint) {
        partitions.put(partition, checkpoint);
        listener.accept(partition, checkpoint);
        waits.onMoved();
    }
}
