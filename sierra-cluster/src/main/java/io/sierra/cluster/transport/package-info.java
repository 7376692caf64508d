/**
 * Messaging between nodes, behind {@link PeerTransport}. Only this package uses JGroups, for
 * discovery, failure detection and sockets; {@link JGroupsStackBuilder} builds its stack.
 *
 * <p>{@link PeerLinkRegistry} holds a {@link PeerLink} to each remote process. A link exchanges
 * handshakes, queues messages, and packs them into the frames that {@link PeerFrameWriter}
 * documents. Links use the sockets directly through {@link PeerTcpProtocol} and {@link
 * PeerConnectionServer}.
 */
@NullMarked
package io.sierra.cluster.transport;

import org.jspecify.annotations.NullMarked;
