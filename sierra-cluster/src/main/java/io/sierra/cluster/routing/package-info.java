/**
 * Lets a client append through any node. Each append is forwarded to its partition's leader, and
 * retried after a failover without being reordered or duplicated. The package also has the binary
 * encoding that most messages between nodes use, and {@link PeerCalls} for blocking requests. Start
 * with {@link AppendRouter}, then {@code AppendQueue}.
 */
@NullMarked
package io.sierra.cluster.routing;

import org.jspecify.annotations.NullMarked;
