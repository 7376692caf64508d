/**
 * Implements the client's {@code Workers}: members of a Redis-style consumer group ({@code
 * XREADGROUP}) that share the events of one stream, acknowledge them, and take over the events of
 * dead members. Start with {@code GroupConsumer}.
 */
@NullMarked
package io.sierra.client.internal.group;

import org.jspecify.annotations.NullMarked;
