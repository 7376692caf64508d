/**
 * SierraDB's own commands for events and streams, such as {@code EAPPEND} and {@code ESCAN}. They
 * append, read, count, erase and trim events, schedule events for later (deadlines), and set
 * retention policies. Start with {@link AppendCommand} for a write and {@link ScanCommand} for a
 * read.
 */
@NullMarked
package io.sierra.server.commands.events;

import org.jspecify.annotations.NullMarked;
