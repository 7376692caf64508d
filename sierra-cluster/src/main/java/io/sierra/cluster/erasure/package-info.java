/**
 * Reports whether erased event data has been physically removed from the files of each node. An
 * erasure hides the data at once, but compaction removes it later. Start with {@link
 * ClusterErasureReporter}.
 */
@NullMarked
package io.sierra.cluster.erasure;

import org.jspecify.annotations.NullMarked;
