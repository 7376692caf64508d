/**
 * Command dispatch, argument parsing and transactions. The subpackages implement the commands that
 * {@code commands.json} lists.
 *
 * <p>Start with {@link Client}. It has a {@link ServerCommand} parse the arguments ({@link Words})
 * into a {@link io.sierra.server.connection.Request}, which it then executes, defers, or queues in
 * a {@link Transaction}. It knows the four kinds of request, but no individual command.
 */
@NullMarked
package io.sierra.server.commands;

import org.jspecify.annotations.NullMarked;
