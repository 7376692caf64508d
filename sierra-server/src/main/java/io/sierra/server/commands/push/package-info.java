/**
 * The wire formats of the messages that the server pushes to subscribers: events, heartbeats and
 * errors. There are several, because Redis client libraries differ in what they can parse. The
 * package also parses pub/sub channel names, which select the events to push. Start with {@link
 * PushFormat}.
 */
@NullMarked
package io.sierra.server.commands.push;

import org.jspecify.annotations.NullMarked;
