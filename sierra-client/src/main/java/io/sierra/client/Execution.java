package io.sierra.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of {@link TypedEvents#execute}. Pass it to {@link Subscription#awaitPast(Positioned,
 * java.time.Duration)} to read your own writes, also after a repeated request.
 */
public final class Execution<T extends @Nullable Object> implements Positioned {
    private final T result;
    private final Map<String, Long> versions;
    private final boolean repeated;

    /**
     * The last version of each written stream, or else the receipt. All have the receipt's
     * sequence, because a receipt does not store the sequences of the events before it.
     */
    private final List<Appended> positions = new ArrayList<>();

    Execution(T result, Map<String, Long> versions, boolean repeated, Appended receipt) {
        this.result = result;
        this.versions = Collections.unmodifiableMap(versions);
        this.repeated = repeated;
        versions.forEach((stream, version) ->
                positions.add(
                        new Appended(
                                stream,
                                version,
                                receipt.partition(),
                                receipt.lastSequence(),
                                receipt.ids())));
        if (positions.isEmpty()) {
            positions.add(receipt);
        }
    }

    /** Returns the decision's result as it reads back from JSON, even for the first request. */
    public T result() {
        return result;
    }

    /** Returns the last version that the decision appended to each stream. */
    public Map<String, Long> versions() {
        return versions;
    }

    /** Returns true if the outcome is that of an earlier request with the same key. */
    public boolean repeated() {
        return repeated;
    }

    /** Returns the end of the request's transaction, whose last event is the receipt. */
    @Override
    public Optional<Appended> position() {
        return Optional.of(positions.get(0));
    }

    @Override
    public List<Appended> otherReads() {
        return List.copyOf(positions.subList(1, positions.size()));
    }

    @Override
    public String toString() {
        return "Execution[result=%s, versions=%s, repeated=%s]"
                .formatted(result, versions, repeated);
    }
}
