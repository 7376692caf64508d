/**
 * Implements the client's {@code Workers}: members of a consumer group that share the partitions of
 * the feed ({@code EFEED GROUP}), or the events of one stream ({@code XREADGROUP}). Start with
 * {@code GroupConsumerPool}.
 */
@NullMarked
package io.sierra.client.internal.group;

import org.jspecify.annotations.NullMarked;
