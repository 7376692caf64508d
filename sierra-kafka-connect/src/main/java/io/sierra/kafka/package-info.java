/**
 * A Kafka Connect source connector that publishes a store's events to Kafka. It polls the feed
 * ({@code EFEED}), which merges all partitions by time, and keeps one Connect offset for each store
 * partition. Start with {@link SierraSourceTask}. The connector's class name, settings, records and
 * offsets must stay compatible between releases.
 */
@NullMarked
package io.sierra.kafka;

import org.jspecify.annotations.NullMarked;
