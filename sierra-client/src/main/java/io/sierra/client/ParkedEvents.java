package io.sierra.client;

import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The dead-letter queue of a {@link Processor}: events whose handler kept failing, and all later
 * events of their streams. Only references are parked; the contents stay in the event store.
 */
public final class ParkedEvents {
    private final Supplier<List<Entry>> list;
    private final Consumer<String> retry;
    private final Consumer<String> skipFirst;

    ParkedEvents(Supplier<List<Entry>> list, Consumer<String> retry, Consumer<String> skipFirst) {
        this.list = list;
        this.retry = retry;
        this.skipFirst = skipFirst;
    }

    /**
     * A reference to a parked event.
     *
     * @param reason the exception and its root cause, or null if a retry is pending. If checkpoints
     *     are kept in the event store, only the exceptions' class names are given, and the log has
     *     the rest
     */
    public record Entry(
            String stream, int partition, long sequence, UUID id, @Nullable String reason) {}

    /** Returns all parked events, ordered by partition and sequence. */
    public List<Entry> list() {
        return list.get();
    }

    /**
     * Asks the running processor to retry the parked events of a stream, which happens within about
     * two seconds. If an event fails again, it stays parked together with the later events.
     */
    public void retry(String stream) {
        retry.accept(stream);
    }

    /** Discards the first parked event of a stream, and retries the remaining events. */
    public void skipFirst(String stream) {
        skipFirst.accept(stream);
    }
}
