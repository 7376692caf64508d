/**
 * The identifiers of streams and events, the names of the system streams, and the mapping from a
 * stream id to its partition key, partition and bucket. Start with {@link StreamId}, then {@link
 * Partitioning}. This package is the base of {@code sierra-protocol}, whose value types the server,
 * the client and the storage engine share, and which uses neither files nor the network.
 */
@NullMarked
package io.sierra.protocol.id;

import org.jspecify.annotations.NullMarked;
