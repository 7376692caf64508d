/**
 * The settings with which a node joins a cluster: its index, its addresses, its peers, and whether
 * it may clone another node. Start with {@link ClusterOptions}.
 */
@NullMarked
package io.sierra.cluster.config;

import org.jspecify.annotations.NullMarked;
