package io.sierra.cluster.config;

import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Settings for cloning, in which an empty node that joins a cluster copies the data files of
 * another node (the donor) instead of replicating every log entry.
 *
 * @param isEnabled true to allow a clone. The code that opens the node must then reopen it once the
 *     clone is complete
 * @param bucketCountProblem returns why this node cannot run with a donor's bucket count, or null
 */
public record CloneOptions(boolean isEnabled, IntFunction<@Nullable String> bucketCountProblem) {
    public static final CloneOptions OFF = new CloneOptions(false, _ -> null);
}
