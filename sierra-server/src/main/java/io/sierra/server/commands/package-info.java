/**
 * The framework for client commands: lookup by name, argument parsing, permission checks and
 * MULTI/EXEC transactions. The subpackages implement the commands that {@code commands.json} lists.
 *
 * <p>Start with {@link CommandDispatcher}. It has a {@link ServerCommand} parse the arguments into
 * a request, which it then executes, defers, or queues in a {@link Transaction}.
 */
@NullMarked
package io.sierra.server.commands;

import org.jspecify.annotations.NullMarked;
