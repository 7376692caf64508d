/**
 * The consumer groups of {@code EFEED} and {@code EPSUB}, whose members divide the partitions and
 * keep their checkpoints in the store. The rules for membership, retries and parking belong here,
 * while parsing commands and encoding replies belongs in {@code sierra-server}.
 *
 * <p>An {@code EFEED GROUP} poll takes this path:
 *
 * <ol>
 *   <li>The server's {@code GroupPoll} looks up the consumer's {@code PollingMember}. A new member
 *       joins through {@link Groups}, the entry point of this package.
 *   <li>{@code LocalGroupCoordinator} applies the join to the {@code ConsumerGroup}, and appends
 *       the result to the stream {@code $group-<name>} with an expected version. The coordinator
 *       then tells the member which partitions to read, through {@link GroupMember}.
 *   <li>{@code GroupPoll} reads new events from these partitions, and {@code RetryReader} adds the
 *       failed events that are due. {@code InFlightTracker} records the page as unacknowledged.
 *   <li>The next poll acknowledges the page, and may reject some events. The group stores
 *       rejections before that poll continues, and stores checkpoints in the background.
 * </ol>
 *
 * <p>The groups of {@code XREADGROUP} are unrelated, and are in the server's {@code streams}.
 */
@NullMarked
package io.sierra.server.groups;

import org.jspecify.annotations.NullMarked;
