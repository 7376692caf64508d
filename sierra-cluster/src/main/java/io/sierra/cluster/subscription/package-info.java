/**
 * From watermark to subscriber: subscriptions and long polls read the log from any position and
 * follow it at its end, at the pace of the one who reads. A {@link Subscription} or {@link
 * LongPoll} reads by itself; a {@link PartitionTail} tells it when there is more.
 * docs/internals/architecture.md#subscriptions tells why.
 *
 * <p><b>Latest.</b> The watermark at the time of the command fixes where LATEST is. The version of
 * a stream there is looked up later, by a thread that may wait for the disk.
 *
 * <p><b>Many on one stream.</b> A subscription that stands right before the event that the tail has
 * just read, with nothing else to read and room to send, gets it from the tail. So an event for a
 * hundred subscribers is read once and wakes no thread. All others are signalled and read it from
 * the log.
 *
 * <p><b>Signals during a read.</b> A source leaves the queue of those with something to read before
 * it is read, and a new event puts it back.
 *
 * <p><b>Fairness.</b> A run ends after a fixed number of events or sources, events that a filter
 * leaves out included, and then queues again.
 *
 * <p><b>Partitions that are loading.</b> A subscription to them is made as any other, since
 * watermarks are known. None of its sources begins before all may be read; the end of loading
 * signals all subscriptions.
 *
 * <p><b>Partitions on other nodes.</b> If no node answers for a partition, it is tried again twice
 * a second, and the others are read meanwhile. Heartbeats depend on {@link Connectivity}.
 *
 * <p><b>The end.</b> A failure ends the subscription that met it, and its subscriber is told. So
 * does a bug, because these threads own nothing that others rely on. EUNSUB and the end of a
 * connection silence a subscription at once; pieces on their way are dropped. Closing waits for
 * reads that are under way, because the files are closed next.
 */
@NullMarked
package io.sierra.cluster.subscription;

import org.jspecify.annotations.NullMarked;
