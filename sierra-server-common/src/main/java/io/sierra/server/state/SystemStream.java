package io.sierra.server.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A stream that holds state which all nodes share, such as the user accounts. Updates use
 * optimistic concurrency: each append names the version that it is based on, and is retried after a
 * conflict. The caller keeps the state and defines the format of the events.
 *
 * @param <X> the exception that reports a rejected update
 */
public final class SystemStream<X extends Exception> {
    public static final int MAX_ATTEMPTS = 100;

    private final Node node;
    private final StreamId streamId;
    private final PartitionKey key;
    private final int partitionId;
    private final Duration retryBackoff;
    private final Function<Failure, X> toException;
    private long loadedWatermark = -1;

    /** Reads new events into the caller's state. */
    @FunctionalInterface
    public interface Loader {
        void load(long watermark) throws IOException;
    }

    /** Computes a change from the latest state. Called once per attempt. */
    @FunctionalInterface
    public interface Update<X extends Exception> {
        /** Refreshes the state and returns the event to append, or null if nothing changes. */
        @Nullable Change prepare() throws IOException, X;
    }

    /**
     * An event to append if the stream is still at {@code baseVersion}.
     *
     * @param baseVersion -1 if the stream must be empty
     * @param onAppended receives the stream version of the committed event
     */
    public record Change(
            String eventName,
            byte[] payload,
            byte[] metadata,
            long baseVersion,
            LongConsumer onAppended) {
        public Change(String eventName, byte[] payload, long baseVersion, LongConsumer onAppended) {
            this(eventName, payload, /* metadata= */ new byte[0], baseVersion, onAppended);
        }

        public Change(String eventName, byte[] payload, long baseVersion) {
            this(eventName, payload, baseVersion, _ -> {});
        }
    }

    /**
     * Creates a handle without reading the stream.
     *
     * @param retryBackoff pause after a conflict, in which the winning event can reach this node
     * @param toException receives {@link Failure.WrongExpectedVersion} only if every attempt
     *     conflicted
     */
    public SystemStream(
            Node node,
            StreamId streamId,
            PartitionKey key,
            Duration retryBackoff,
            Function<Failure, X> toException) {
        this.node = node;
        this.streamId = streamId;
        this.key = key;
        this.partitionId = node.partitioning().partitionOf(key);
        this.retryBackoff = retryBackoff;
        this.toException = toException;
    }

    public int partitionId() {
        return partitionId;
    }

    /**
     * Runs the loader if the partition's watermark has moved since the last successful load.
     * Callers must not refresh concurrently.
     *
     * @return true if the loader ran
     */
    public boolean refresh(EventReader reader, Loader loader) throws IOException {
        long watermark = reader.watermark(partitionId);
        if (watermark == loadedWatermark) {
            return false;
        }
        loader.load(watermark);
        loadedWatermark = watermark;
        return true;
    }

    /**
     * Appends the event that an update prepares, and retries after conflicts. Thread-safe.
     *
     * @return false if the update needed no event
     */
    public boolean compareAndAppend(Update<X> update) throws IOException, X {
        return compareAndAppend(MAX_ATTEMPTS, update);
    }

    /** Like {@link #compareAndAppend(Update)}, with the given limit on attempts. */
    public boolean compareAndAppend(int maxAttempts, Update<X> update) throws IOException, X {
        for (int attempt = 1; ; attempt++) {
            Change change = update.prepare();
            if (change == null) {
                return false;
            }
            if (append(change, /* mayConflict= */ attempt < maxAttempts)) {
                return true;
            }
            ConsumerClock.SYSTEM.sleep(retryBackoff);
        }
    }

    /** Appends an event once; returns false after a conflict. */
    public boolean tryAppend(Change change) throws X {
        return append(change, /* mayConflict= */ true);
    }

    private boolean append(Change change, boolean mayConflict) throws X {
        return switch (send(change)) {
            case Appended appended -> {
                change.onAppended.accept(appended.events().getFirst().streamVersion());
                yield true;
            }
            case Refused(Failure.WrongExpectedVersion _) when mayConflict -> false;
            case Refused(Failure failure) -> throw toException.apply(failure);
        };
    }

    private AppendResult send(Change change) {
        NewEvent event =
                new NewEvent(
                        streamId,
                        change.eventName.getBytes(UTF_8),
                        /* id= */ null,
                        change.baseVersion < 0
                                ? ExpectedVersion.empty()
                                : ExpectedVersion.at(change.baseVersion),
                        NewEvent.NOW,
                        change.payload,
                        change.metadata);
        return BlockingAppend.append(node, new Command.Append(key, event));
    }
}
