/**
 * The server side of subscriptions and long polls, which read the log from any position and then
 * follow its end at the consumer's pace. Start with {@link SubscriptionManager}. A {@link
 * Subscription} or {@link LongPoll} does its own reading from its <em>sources</em> (streams or
 * partitions), and a {@code PartitionEventNotifier} wakes it when there are new events. See
 * docs/internals/architecture.md#subscriptions.
 *
 * <ul>
 *   <li>{@code LATEST} means the committed position at the time of the command.
 *   <li>A caught-up subscription gets a new event directly from the notifier, so the event is read
 *       once.
 *   <li>A source is dequeued before it is read, so no wake-up is lost.
 *   <li>A task yields its thread after a fixed number of sources or events, filtered or not.
 *   <li>Reading starts once all partitions are loaded. An unreachable partition is retried while
 *       the others are read.
 *   <li>A failure ends only the affected subscription. Shutdown waits for reads in flight.
 * </ul>
 */
@NullMarked
package io.sierra.consumers.subscription;

import org.jspecify.annotations.NullMarked;
