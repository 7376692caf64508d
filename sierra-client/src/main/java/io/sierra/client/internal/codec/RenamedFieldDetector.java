package io.sierra.client.internal.codec;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares a stored JSON document with a newly serialized one to detect that a field was probably
 * renamed: each has a field that the other lacks. A field that was only added or only removed does
 * not count.
 */
public final class RenamedFieldDetector {
    private RenamedFieldDetector() {}

    /**
     * Returns true if, at some depth, each of two JSON objects has a field that the other lacks.
     * Computed properties appear in both objects, so they do not count.
     */
    public static boolean isRenamedBetween(@Nullable Object stored, @Nullable Object written) {
        if (stored instanceof Map<?, ?> before && written instanceof Map<?, ?> now) {
            return (!now.keySet().containsAll(before.keySet())
                            && !before.keySet().containsAll(now.keySet()))
                    || before.keySet().stream()
                            .anyMatch(name -> isRenamedBetween(before.get(name), now.get(name)));
        }
        if (stored instanceof List<?> before && written instanceof List<?> now) {
            for (int i = 0; i < Math.min(before.size(), now.size()); i++) {
                if (isRenamedBetween(before.get(i), now.get(i))) {
                    return true;
                }
            }
        }
        return false;
    }
}
