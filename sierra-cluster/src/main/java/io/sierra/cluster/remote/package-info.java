/**
 * Lets any node read any partition. If the local replica is absent, behind or corrupt, the read
 * goes to another node. The package has both sides of these requests, and the metadata broadcasts
 * from which a node learns each partition's leader and committed end. Start with {@link
 * RemoteReadManager}, then {@code ClusterReader}, which implements {@link NodeReader}. {@link
 * ControlService} has the requests that read no events.
 */
@NullMarked
package io.sierra.cluster.remote;

import org.jspecify.annotations.NullMarked;
