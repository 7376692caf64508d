/**
 * Kafka-style consumer groups for {@code EFEED} and {@code EPSUB}: the members divide the
 * partitions, and keep their checkpoints in the store. If an event fails, only its stream is
 * retried or <em>parked</em> (held for an operator), while the rest of the partition continues.
 * This package stores and coordinates the groups; parsing commands and encoding replies belongs in
 * {@code sierra-server}. Start with {@link GroupManager} for members, and {@link GroupAdmin} for
 * {@code EGROUP} and {@code ESUBS}.
 *
 * <p>An {@code EFEED GROUP} poll takes this path:
 *
 * <ol>
 *   <li>The server's {@code ConsumerGroupFeedPoll} looks up the consumer's {@code PollingMember}. A
 *       new member joins through {@link GroupManager}.
 *   <li>{@code LocalGroupCoordinator} applies the join to the group's state ({@code
 *       io.sierra.consumers.groups.state}), appends the result to the stream {@code $group-<name>}
 *       with an expected version, and tells the member which partitions to read.
 *   <li>{@code ConsumerGroupFeedPoll} reads new events from these partitions. {@code
 *       io.sierra.consumers.groups.delivery} adds the failed events that are due, and records the
 *       page as unacknowledged.
 *   <li>The next poll acknowledges the page, and may reject some events. The group stores
 *       rejections before that poll continues, and stores checkpoints in the background.
 * </ol>
 *
 * <p>The groups of {@code XREADGROUP} are unrelated, and are in {@code
 * io.sierra.consumers.streamgroups}.
 */
@NullMarked
package io.sierra.consumers.groups;

import org.jspecify.annotations.NullMarked;
