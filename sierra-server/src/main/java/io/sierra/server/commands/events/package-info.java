/**
 * Commands that append, read, count, erase and trim events. Start with {@link AppendCommand} for a
 * write and {@link ScanCommand} for a read.
 */
@NullMarked
package io.sierra.server.commands.events;

import org.jspecify.annotations.NullMarked;
