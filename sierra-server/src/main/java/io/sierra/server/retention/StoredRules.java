package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.SystemStream;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The rules as events of the stream {@code $retention}, which every node follows. A change names
 * the version that it rests on, so of two changes at a time one is made anew. Any thread.
 */
final class StoredRules {
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

    private final Node node;
    private final SystemStream<RetentionException> stream;
    private final int partitionId;

    @Published private volatile Known known = new Known(RuleState.EMPTY, -1);

    /**
     * The newest event that was read.
     *
     * @param version -1 if there is none
     */
    private record Known(RuleState state, long version) {}

    StoredRules(Node node) {
        this.node = node;
        this.stream =
                new SystemStream<>(
                        node,
                        OwnStreams.RETENTION,
                        OwnStreams.KEY_OF_RULES,
                        RETRY_BACKOFF,
                        StoredRules::toException);
        this.partitionId = stream.partitionId();
    }

    int partitionId() {
        return partitionId;
    }

    /** The rules as they were last read. Never blocks. */
    Rules rules() {
        return known.state.rules();
    }

    /** Reads what this node has heard of. */
    RuleState refresh() throws IOException, RetentionException {
        return read().state;
    }

    /** Reads all changes that were acknowledged anywhere before this call. */
    RuleState latest() throws IOException, RetentionException {
        requireNone(node.awaitLatestEnd(partitionId));
        return refresh();
    }

    private static void requireNone(@Nullable Failure failure) throws RetentionException {
        if (failure != null) {
            throw new RetentionException(failure);
        }
    }

    private synchronized Known read() throws IOException, RetentionException {
        requireNone(node.failureOf(partitionId)); // damage may hide the newest rules
        var _ = stream.refresh(node.reader(), this::load);
        return known;
    }

    private void load(long watermark) throws IOException {
        long last =
                node.reader()
                        .streamVersion(OwnStreams.RETENTION, OwnStreams.KEY_OF_RULES, watermark);
        if (last > known.version) {
            known = new Known(stateAt(last, watermark), last);
        }
    }

    /** An event that was given up as lost leaves no rules: older ones may take more than it did. */
    private RuleState stateAt(long version, long end) throws IOException {
        List<byte[]> found = new ArrayList<>();
        var _ =
                node.reader()
                        .scanStream(
                                OwnStreams.RETENTION,
                                OwnStreams.KEY_OF_RULES,
                                version,
                                version,
                                /* count= */ 1,
                                end,
                                event -> {
                                    byte[] payload = new byte[event.payloadLengthBytes()];
                                    event.copyPayload(payload, 0);
                                    return found.add(payload);
                                });
        try {
            return found.isEmpty() ? RuleState.EMPTY : RuleState.decode(found.getFirst());
        } catch (IOException e) {
            throw new IOException(
                    "event %d of %s cannot be read: %s"
                            .formatted(version, OwnStreams.RETENTION, e.getMessage()),
                    e);
        }
    }

    /**
     * Stores a change.
     *
     * @param change of the latest state; may be asked several times
     * @param user who makes it; null if the server does, or users have no names
     */
    void change(String eventName, UnaryOperator<RuleState> change, @Nullable String user)
            throws IOException, RetentionException {
        var _ =
                stream.compareAndAppend(() -> {
                    requireNone(node.awaitLatestEnd(partitionId));
                    Known before = read();
                    RuleState changed = change.apply(before.state);
                    if (changed.rules().all().size() > Rules.MAX_RULES) {
                        throw new RetentionException(
                                new Failure.InvalidArgument(
                                        "the limit of %d retention policies is reached: REMOVE a policy first"
                                                .formatted(Rules.MAX_RULES)));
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
