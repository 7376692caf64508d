/**
 * The parsed and validated form of the commands that append, subscribe or poll, one record each.
 * The server's parsers create them, and a node executes them. Start with {@link Command}.
 */
@NullMarked
package io.sierra.protocol.command;

import org.jspecify.annotations.NullMarked;
