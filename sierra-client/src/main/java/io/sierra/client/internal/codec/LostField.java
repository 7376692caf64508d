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
public final class LostField {
    private static final Set<Object> NOTHING = Set.of("", false, List.of(), Map.of());

    private LostField() {}

    /** Returns the path of a field that has no value in {@code left}, or null if none is lost. */
    public static @Nullable String of(Map<?, ?> fields, Map<?, ?> left) {
        for (Map.Entry<?, ?> field : fields.entrySet()) {
            String inside = inside(field.getValue(), left.get(field.getKey()));
            if (inside != null) {
                return field.getKey() + inside;
            }
        }
        return null;
    }

    /**
     * Returns the lost path within a value: empty if the whole value is lost, null if nothing is.
     */
    private static @Nullable String inside(@Nullable Object value, @Nullable Object left) {
        if (isNothing(left)) {
            return isNothing(value) ? null : "";
        }
        if (value instanceof Map<?, ?> fields && left instanceof Map<?, ?> fieldsLeft) {
            String lost = of(fields, fieldsLeft);
            return lost == null ? null : "." + lost;
        }
        if (value instanceof List<?> elements && left instanceof Collection<?> elementsLeft) {
            for (Object element : elements) {
                String lost = null;
                for (Object other : elementsLeft) {
                    lost = inside(element, other);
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

    private static boolean isNothing(@Nullable Object value) {
        return value == null
                || NOTHING.contains(value)
                || (value instanceof Number number
                        && new BigDecimal(number.toString()).signum() == 0);
    }
}
