/** Identifiers, and the mapping from {@link StreamId} to partition key, partition and bucket. */
@NullMarked
package io.sierra.protocol.id;

import org.jspecify.annotations.NullMarked;
