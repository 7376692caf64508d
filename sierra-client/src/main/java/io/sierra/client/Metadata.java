package io.sierra.client;

import io.sierra.client.internal.Text;
import io.sierra.client.internal.codec.FlatJson;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Data about an event beside its payload, stored as a flat JSON object. Metadata of other programs
 * in other forms appear empty here.
 */
public final class Metadata {
    /** Empty metadata. */
    public static final Metadata NONE = new Metadata(Map.of());

    private static final String CORRELATION_ID = "correlation_id";
    private static final String CAUSATION_ID = "causation_id";

    private final Supplier<Map<String, String>> source;

    /**
     * Null until the first use. Several threads may ask the source at once, and get equal maps.
     * These are safe to share without a lock: an unmodifiable map has a final field.
     */
    private @Nullable Map<String, String> entries;

    private Metadata(Map<String, String> entries) {
        this.source = () -> entries;
    }

    private Metadata(byte[] stored) {
        this.source = () -> Collections.unmodifiableMap(FlatJson.read(Text.of(stored)));
    }

    /** Metadata of a stored event, which are parsed at the first use, as that is rare. */
    static Metadata ofStored(byte[] stored) {
        return stored.length == 0 ? NONE : new Metadata(stored);
    }

    /** Creates metadata with an id for what belongs together: a request, a basket, a process. */
    public static Metadata correlation(String id) {
        return NONE.with(CORRELATION_ID, id);
    }

    /** Takes the correlation id from an event, and the event's id as causation id. */
    public static Metadata causedBy(Recorded<?> event) {
        String correlation = event.metadata().correlationId();
        Metadata caused = NONE.with(CAUSATION_ID, event.id().toString());
        return correlation == null ? caused : caused.with(CORRELATION_ID, correlation);
    }

    /** Returns these metadata with one more entry. */
    public Metadata with(String key, String value) {
        Map<String, String> more = new LinkedHashMap<>(entries());
        more.put(key, value);
        return new Metadata(Collections.unmodifiableMap(more));
    }

    /** All entries. Values that are not strings appear as JSON. */
    public Map<String, String> entries() {
        Map<String, String> known = entries;
        if (known == null) {
            known = source.get();
            entries = known;
        }
        return known;
    }

    /** Id of the request or process that the event belongs to; null if there is none. */
    public @Nullable String correlationId() {
        return entries().get(CORRELATION_ID);
    }

    /** Id of the event that caused this one; null if there is none. */
    public @Nullable String causationId() {
        return entries().get(CAUSATION_ID);
    }

    byte[] toBytes() {
        return entries().isEmpty() ? new byte[0] : Text.bytes(FlatJson.write(entries()));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Metadata that && entries().equals(that.entries());
    }

    @Override
    public int hashCode() {
        return entries().hashCode();
    }

    @Override
    public String toString() {
        return entries().toString();
    }
}
