/**
 * Subscriptions and long polls, which read the log from any position and then follow its end at the
 * consumer's pace. Start with {@link Subscriptions}. A {@link Subscription} or {@link LongPoll}
 * does its own reading, and a {@link PartitionEventNotifier} wakes it when there are new events.
 * See docs/internals/architecture.md#subscriptions for the rationale.
 *
 * <p><b>LATEST</b> is pinned to the watermark at the time of the command. A stream's version at
 * that watermark is looked up later, on a thread that may block on the disk.
 *
 * <p><b>Fan-out.</b> A caught-up subscription with an open window receives an event directly from
 * the tail, so the event is read once and wakes no thread. Other subscriptions read the log.
 *
 * <p><b>No lost wake-ups.</b> A source is dequeued before it is read, so a new event requeues it.
 *
 * <p><b>Fairness.</b> A run yields after a fixed number of sources or events, filtered or not.
 *
 * <p><b>Loading partitions</b> can be subscribed to, because their watermarks are known. Reading
 * starts once all sources are readable; the end of loading signals all subscriptions.
 *
 * <p><b>Remote partitions.</b> If no replica responds, the partition is retried twice a second
 * while the other partitions are read. Heartbeats depend on {@link Connectivity}.
 *
 * <p><b>Termination.</b> A failure or bug ends only the affected subscription, and its subscriber
 * is notified. EUNSUB and disconnects stop a subscription immediately and drop its pending pushes.
 * Shutdown waits for reads in flight, because the files are closed next.
 */
@NullMarked
package io.sierra.cluster.subscription;

import org.jspecify.annotations.NullMarked;
