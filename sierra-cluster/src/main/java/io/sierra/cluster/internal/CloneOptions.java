package io.sierra.cluster.internal;

import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an empty node copies another node's files.
 *
 * @param isEnabled true to allow a clone. The code that opens the node must then reopen it once the
 *     clone is complete
 * @param bucketCountProblem returns why this node cannot run with a donor's bucket count, or null
 */
public record CloneOptions(boolean isEnabled, IntFunction<@Nullable String> bucketCountProblem) {
    public static final CloneOptions OFF = new CloneOptions(false, _ -> null);
}
