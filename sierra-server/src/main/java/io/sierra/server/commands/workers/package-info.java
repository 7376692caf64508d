/**
 * The Redis commands for consumer groups on streams: {@code XGROUP}, {@code XREADGROUP}, {@code
 * XACK} and related commands. Start at {@link io.sierra.server.commands.workers.ReadGroupCommand}.
 */
@NullMarked
package io.sierra.server.commands.workers;

import org.jspecify.annotations.NullMarked;
