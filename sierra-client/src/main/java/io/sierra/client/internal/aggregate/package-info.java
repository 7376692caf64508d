/**
 * Rebuilds the state of an aggregate from its snapshots and events. Start with {@link
 * io.sierra.client.internal.aggregate.StreamReplayer}.
 */
@NullMarked
package io.sierra.client.internal.aggregate;

import org.jspecify.annotations.NullMarked;
