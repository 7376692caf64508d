/** Cluster membership, replica placement and version negotiation. Start with {@link Membership}. */
@NullMarked
package io.sierra.cluster.membership;

import org.jspecify.annotations.NullMarked;
