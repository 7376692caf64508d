/**
 * Loads event-sourced aggregates for the client's command handlers: rebuilds a state from a
 * snapshot and the later events of its stream, and stores new snapshots. Start with {@link
 * StreamReplayer}, then {@link SnapshotStore}.
 */
@NullMarked
package io.sierra.client.internal.aggregate;

import org.jspecify.annotations.NullMarked;
