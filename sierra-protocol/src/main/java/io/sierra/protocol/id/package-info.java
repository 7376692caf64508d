/**
 * Identifiers, and the mapping from {@link StreamId} to partition key, partition and bucket. This
 * package is the base of {@code sierra-protocol}, whose value types the server, the client and the
 * storage engine share, and which uses neither files nor the network.
 */
@NullMarked
package io.sierra.protocol.id;

import org.jspecify.annotations.NullMarked;
