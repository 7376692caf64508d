package io.sierra.client.internal.codec;

import java.math.BigDecimal;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field that loses its value in a serialization round trip. A changed value is not a loss,
 * because time zones, set order and computed fields may legitimately differ.
 */
public final class SerializationLossDetector {
    private static final Set<Object> EMPTY_VALUES = Set.of("", false, List.of(), Map.of());

    private SerializationLossDetector() {}

    /** Returns the path of a field that has no value in {@code result}, or null if none is lost. */
    public static @Nullable String of(Map<?, ?> fields, Map<?, ?> result) {
        for (Map.Entry<?, ?> field : fields.entrySet()) {
            String inside = lostPathIn(field.getValue(), result.get(field.getKey()));
            if (inside != null) {
                return field.getKey() + inside;
            }
        }
        return null;
    }

    /** Returns the lost path within a value: empty if all of it is lost, null if nothing is. */
    private static @Nullable String lostPathIn(@Nullable Object value, @Nullable Object result) {
        if (isEmptyValue(result)) {
            return isEmptyValue(value) ? null : "";
        }
        if (value instanceof Map<?, ?> fields && result instanceof Map<?, ?> resultFields) {
            String lost = of(fields, resultFields);
            return lost == null ? null : "." + lost;
        }
        if (value instanceof List<?> elements && result instanceof Collection<?> resultElements) {
            for (Object element : elements) {
                String lost = null;
                for (Object other : resultElements) {
                    lost = lostPathIn(element, other);
                    if (lost == null) {
                        break;
                    }
                }
                if (lost != null) {
                    return lost;
                }
            }
        }
        return null;
    }

    private static boolean isEmptyValue(@Nullable Object value) {
        return value == null
                || EMPTY_VALUES.contains(value)
                || (value instanceof Number number
                        && new BigDecimal(number.toString()).signum() == 0);
    }
}
