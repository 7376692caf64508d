/** Forwards appends to leaders and retries them on failover. Start with {@link AppendRouter}. */
@NullMarked
package io.sierra.cluster.routing;

import org.jspecify.annotations.NullMarked;
