/**
 * The source connector for Kafka Connect. Start with {@link io.sierra.kafka.SierraSourceTask}. The
 * connector's class name, settings, records and offsets must stay compatible between releases.
 */
@NullMarked
package io.sierra.kafka;

import org.jspecify.annotations.NullMarked;
