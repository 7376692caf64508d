/**
 * The Java client for SierraDB. Start with {@link SierraClient}, whose {@code store} method returns
 * {@link TypedEvents} for appending and reading events. From there:
 *
 * <ul>
 *   <li>{@link CommandHandler} executes commands against event-sourced aggregates.
 *   <li>{@link Following} starts a subscription to stored and live events.
 *   <li>{@link Processor} updates read models or performs side effects, and stores its checkpoints.
 *   <li>{@link Workers} share a stream's events as a consumer group.
 * </ul>
 */
@NullMarked
package io.sierra.client;

import org.jspecify.annotations.NullMarked;
