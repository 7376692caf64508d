package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.SystemStream;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the retention policies in the system stream {@code $retention}, which every node follows.
 * Concurrent changes are resolved by expected version and retried. Thread-safe.
 */
final class PolicyStore {
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

    private final Node node;
    private final SystemStream<RetentionException> stream;
    private final int partitionId;

    @Published
    private volatile VersionedState cached = new VersionedState(RetentionState.EMPTY, -1);

    /** The newest state read so far, and its stream version (-1 if the stream is empty). */
    private record VersionedState(RetentionState state, long version) {}

    PolicyStore(Node node) {
        this.node = node;
        this.stream =
                new SystemStream<>(
                        node,
                        SystemStreams.RETENTION,
                        SystemStreams.KEY_OF_RULES,
                        RETRY_BACKOFF,
                        PolicyStore::toException);
        this.partitionId = stream.partitionId();
    }

    int partitionId() {
        return partitionId;
    }

    /** Returns the policies from the last read. Never blocks. */
    PolicySet rules() {
        return cached.state.rules();
    }

    /** Reads the changes that have reached this node. */
    RetentionState refresh() throws IOException, RetentionException {
        return read().state;
    }

    /** Reads all changes that any node acknowledged before this call. */
    RetentionState latest() throws IOException, RetentionException {
        throwIfFailed(node.awaitLatestEnd(partitionId));
        return refresh();
    }

    private static void throwIfFailed(@Nullable Failure failure) throws RetentionException {
        if (failure != null) {
            throw new RetentionException(failure);
        }
    }

    private synchronized VersionedState read() throws IOException, RetentionException {
        throwIfFailed(node.failureOf(partitionId)); // corruption may hide newer policies
        var _ = stream.refresh(node.reader(), this::load);
        return cached;
    }

    private void load(long watermark) throws IOException {
        long last =
                node.reader()
                        .streamVersion(
                                SystemStreams.RETENTION, SystemStreams.KEY_OF_RULES, watermark);
        if (last > cached.version) {
            cached = new VersionedState(stateAt(last, watermark), last);
        }
    }

    /**
     * Reads the state at a version. A lost event yields no policies, because older policies might
     * delete more than the lost state did.
     */
    private RetentionState stateAt(long version, long end) throws IOException {
        Optional<byte[]> payload =
                FirstEventReader.readFromStream(
                        node.reader(),
                        SystemStreams.RETENTION,
                        SystemStreams.KEY_OF_RULES,
                        ScanRange.ascending(version, version),
                        end,
                        EventFieldCopier::payloadOf);
        try {
            return payload.isEmpty() ? RetentionState.EMPTY : RetentionState.decode(payload.get());
        } catch (IOException e) {
            throw new IOException(
                    "event %d of %s cannot be read: %s"
                            .formatted(version, SystemStreams.RETENTION, e.getMessage()),
                    e);
        }
    }

    /**
     * Stores a policy change.
     *
     * @param change applied to the latest state, and again after each conflict
     * @param user the author of the change; null for the server or an unnamed user
     */
    void change(String eventName, UnaryOperator<RetentionState> change, @Nullable String user)
            throws IOException, RetentionException {
        var _ =
                stream.compareAndAppend(() -> {
                    throwIfFailed(node.awaitLatestEnd(partitionId));
                    VersionedState before = read();
                    RetentionState changed = change.apply(before.state);
                    if (changed.rules().all().size() > PolicySet.MAX_POLICIES) {
                        throw new RetentionException(
                                new Failure.InvalidArgument(
                                        "the limit of %d retention policies is reached: REMOVE a policy first"
                                                .formatted(PolicySet.MAX_POLICIES)));
                    }
                    return new SystemStream.Change(eventName, changed.encode(user), before.version);
                });
    }

    private static RetentionException toException(Failure failure) {
        return failure instanceof Failure.WrongExpectedVersion
                ? new RetentionException(
                        "TRYAGAIN the retention policies are being changed concurrently, try again")
                : new RetentionException(failure);
    }
}
