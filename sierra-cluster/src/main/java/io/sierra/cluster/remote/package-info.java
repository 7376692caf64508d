/** Reads of partitions without a local replica. Start with {@link RemotePartitions}. */
@NullMarked
package io.sierra.cluster.remote;

import org.jspecify.annotations.NullMarked;
