/**
 * Unreliable messaging between the nodes of a cluster. Start with the interface {@link
 * PeerTransport}. Only this package uses JGroups, for discovery, failure detection and sockets;
 * {@code JGroupsStackBuilder} builds its stack.
 *
 * <p>{@code PeerLinkRegistry} holds a {@code PeerLink} to each remote process. A link exchanges
 * handshakes, queues messages, packs them into frames, and writes them directly to the socket.
 */
@NullMarked
package io.sierra.cluster.transport;

import org.jspecify.annotations.NullMarked;
