/**
 * Redis-compatible commands for administration, connections and transactions. Each class handles
 * one command, and most extend {@link io.sierra.server.commands.ImmediateCommand}.
 */
@NullMarked
package io.sierra.server.commands.server;

import org.jspecify.annotations.NullMarked;
