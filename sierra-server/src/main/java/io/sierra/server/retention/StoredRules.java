package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The rules as events of the stream {@code $retention}, which every node follows. A change names
 * the version that it rests on, so of two changes at a time one is made anew. Any thread.
 */
final class StoredRules {
    /** Attempts to write a change while other nodes write theirs. */
    private static final int MAX_ATTEMPTS = 100;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Node node;
    private final int partitionId;

    @Published private volatile Known known = new Known(RuleState.EMPTY, -1, -1);

    /**
     * The newest event that was read.
     *
     * @param version -1 if there is none
     * @param end of the partition when it was looked at
     */
    private record Known(RuleState state, long version, long end) {}

    StoredRules(Node node) {
        this.node = node;
        this.partitionId = node.partitioning().partitionOf(OwnStreams.KEY_OF_RULES);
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
        long end = node.reader().watermark(partitionId);
        if (end != known.end) {
            long last =
                    node.reader().streamVersion(OwnStreams.RETENTION, OwnStreams.KEY_OF_RULES, end);
            known =
                    last > known.version
                            ? new Known(stateAt(last, end), last, end)
                            : new Known(known.state, known.version, end);
        }
        return known;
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
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            requireNone(node.awaitLatestEnd(partitionId));
            Known before = read();
            RuleState changed = change.apply(before.state);
            if (changed.rules().all().size() > Rules.MAX_RULES) {
                throw new RetentionException(
                        new Failure.InvalidArgument(
                                "the limit of %d retention policies is reached: REMOVE a policy first"
                                        .formatted(Rules.MAX_RULES)));
            }
            Failure failure = append(eventName, changed.encode(user), before.version);
            if (!(failure instanceof Failure.WrongExpectedVersion)) {
                requireNone(failure);
                return;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        throw new RetentionException(
                "TRYAGAIN the retention policies are being changed concurrently, try again");
    }

    private @Nullable Failure append(String eventName, byte[] payload, long lastVersion) {
        NewEvent event =
                new NewEvent(
                        OwnStreams.RETENTION,
                        eventName.getBytes(UTF_8),
                        /* id= */ null,
                        lastVersion < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(lastVersion),
                        NewEvent.NOW,
                        payload,
                        /* metadata= */ new byte[0]);
        return BlockingAppend.to(node, new Command.Append(OwnStreams.KEY_OF_RULES, event))
                        instanceof AppendResult.Refused(Failure failure)
                ? failure
                : null;
    }
}
