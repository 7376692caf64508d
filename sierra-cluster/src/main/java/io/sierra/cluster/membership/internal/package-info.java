/** Availability zones and the removal of nodes. Not public API. */
@NullMarked
package io.sierra.cluster.membership.internal;

import org.jspecify.annotations.NullMarked;
