package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import io.sierra.server.resp.EventReplyFormat.Field;
import java.util.AbstractMap;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A map view, by field name, of an event that the server returned as a compact array (option {@code
 * FIELDS}). Callers can thus treat both reply formats alike.
 */
final class EventArrayMapView extends AbstractMap<String, RespValue> {
    /** The transaction id comes last, so that an array can omit it. */
    private static final List<String> KEYS =
            Stream.of(Field.values())
                    .sorted(Comparator.comparing(field -> field == Field.TRANSACTION_ID))
                    .map(field -> field.key().intern())
                    .toList();

    private static final Object[] INTERNED_KEYS = KEYS.toArray();
    private static final RespValue NO_BYTES = new RespValue.Text(new byte[0]);

    /** The option that makes a scan return rows. */
    static final List<Object> FIELDS = optionFor(KEYS);

    static final List<Object> FIELDS_WITHOUT_TRANSACTION =
            optionFor(KEYS.subList(0, KEYS.size() - 1));

    private final List<RespValue> values;

    EventArrayMapView(List<RespValue> values) {
        this.values = values;
    }

    private static List<Object> optionFor(List<String> keys) {
        return Stream.concat(Stream.<Object>of("FIELDS", keys.size()), keys.stream()).toList();
    }

    @Override
    public @Nullable RespValue get(Object key) {
        int index = indexOf(key);
        RespValue value = index < 0 || index >= values.size() ? null : values.get(index);
        if (value instanceof RespValue.Null) {
            return "erased".equals(key) ? null : NO_BYTES;
        }
        return value;
    }

    /** Callers pass constants, which a comparison of references finds faster than a hash table. */
    @SuppressWarnings("ReferenceEquality") // the keys are interned
    private static int indexOf(Object key) {
        for (int i = 0; i < INTERNED_KEYS.length; i++) {
            if (INTERNED_KEYS[i] == key) {
                return i;
            }
        }
        return KEYS.indexOf(key);
    }

    @Override
    public boolean containsKey(Object key) {
        return get(key) != null;
    }

    @Override
    public Set<Map.Entry<String, RespValue>> entrySet() {
        return KEYS.stream()
                .filter(this::containsKey)
                .map(key -> Map.entry(key, Objects.requireNonNull(get(key))))
                .collect(Collectors.toSet());
    }
}
