package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * String keys and values that are stored with an event as a flat JSON object. Metadata that another
 * application wrote in a different format is read as empty. Immutable.
 */
public final class Metadata {
    /** Empty metadata. */
    public static final Metadata NONE = new Metadata(Map.of());

    private static final String CORRELATION_ID = "correlation_id";
    private static final String CAUSATION_ID = "causation_id";

    private final Supplier<Map<String, String>> source;

    /**
     * Lazily initialized. The race is benign: all threads compute equal maps, and the final field
     * of an unmodifiable map publishes it safely.
     */
    private @Nullable Map<String, String> entries;

    private Metadata(Map<String, String> entries) {
        this.source = () -> entries;
    }

    private Metadata(byte[] stored) {
        this.source =
                () -> {
                    Map<String, String> read =
                            new LinkedHashMap<>(MetadataJsonCodec.read(Utf8.of(stored)));
                    read.remove(MetadataJsonCodec.COMMAND_DIGEST); // not written by the application
                    read.remove(MetadataJsonCodec.PARTIAL_DIGEST);
                    return Collections.unmodifiableMap(read);
                };
    }

    /** Wraps stored metadata, which is parsed lazily because few handlers read it. */
    static Metadata ofStored(byte[] stored) {
        return stored.length == 0 ? NONE : new Metadata(stored);
    }

    /** Creates metadata with a correlation id, which links the events of one request or process. */
    public static Metadata correlation(String id) {
        return NONE.with(CORRELATION_ID, id);
    }

    /** Creates metadata with the event's id as causation id, and with its correlation id. */
    public static Metadata causedBy(Recorded<?> event) {
        String correlation = event.metadata().correlationId();
        Metadata caused = NONE.with(CAUSATION_ID, event.id().toString());
        return correlation == null ? caused : caused.with(CORRELATION_ID, correlation);
    }

    /** Returns a copy with the entry added or replaced. */
    public Metadata with(String key, String value) {
        Map<String, String> more = new LinkedHashMap<>(entries());
        more.put(key, value);
        return new Metadata(Collections.unmodifiableMap(more));
    }

    Metadata without(String key) {
        if (!entries().containsKey(key)) {
            return this;
        }
        Map<String, String> fewer = new LinkedHashMap<>(entries());
        fewer.remove(key);
        return new Metadata(Collections.unmodifiableMap(fewer));
    }

    /** Returns all entries. Stored values that are not strings are returned as JSON text. */
    public Map<String, String> entries() {
        Map<String, String> known = entries;
        if (known == null) {
            known = source.get();
            entries = known;
        }
        return known;
    }

    /** Returns the id of the request or process that the event belongs to, or null. */
    public @Nullable String correlationId() {
        return entries().get(CORRELATION_ID);
    }

    /** Returns the id of the event that caused this event, or null. */
    public @Nullable String causationId() {
        return entries().get(CAUSATION_ID);
    }

    byte[] toBytes() {
        return entries().isEmpty() ? new byte[0] : Utf8.bytes(MetadataJsonCodec.write(entries()));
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
