/**
 * The data model of a consumer group: its members, partition assignments and checkpoints, mostly as
 * immutable values. When a member fails to process an event, the event's stream becomes a
 * <em>failed stream</em> with its own retry cursor, and the partition's checkpoint moves on. Start
 * with {@link ConsumerGroup}, then {@link FailedStream}.
 */
@NullMarked
package io.sierra.consumers.groups.state;

import org.jspecify.annotations.NullMarked;
