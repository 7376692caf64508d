/** Runs the replication protocol on the store's bucket threads. Start with {@link Replicas}. */
@NullMarked
package io.sierra.cluster.replica;

import org.jspecify.annotations.NullMarked;
