/**
 * The Java client for SierraDB. Start with {@link io.sierra.client.SierraClient}, whose {@code
 * store} method returns {@link io.sierra.client.TypedEvents} for appending and reading. From there:
 *
 * <ul>
 *   <li>{@link io.sierra.client.CommandHandler} executes commands against aggregates.
 *   <li>{@link io.sierra.client.Following} starts a subscription.
 *   <li>{@link io.sierra.client.Processor} runs projections and reactions with stored checkpoints.
 *   <li>{@link io.sierra.client.Workers} share a stream's events as a consumer group.
 * </ul>
 */
@NullMarked
package io.sierra.client;

import org.jspecify.annotations.NullMarked;
