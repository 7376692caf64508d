/**
 * The Redis Streams commands for consumer groups, such as {@code XGROUP}, {@code XREADGROUP} and
 * {@code XACK}, with which workers divide the entries of one stream. These classes parse the
 * commands and write the replies; {@code io.sierra.consumers.streamgroups} keeps the state of the
 * groups. Start with {@link ReadGroupCommand}.
 */
@NullMarked
package io.sierra.server.commands.streamgroups;

import org.jspecify.annotations.NullMarked;
