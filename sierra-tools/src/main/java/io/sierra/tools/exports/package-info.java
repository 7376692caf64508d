/**
 * Implements {@code sierradb export}, which reads events and pending deadlines (scheduled events)
 * from a running server, and writes them as JSON Lines that {@code sierradb import} accepts. Start
 * with {@link ExportCommand}, then {@code Exporter}.
 */
@NullMarked
package io.sierra.tools.exports;

import org.jspecify.annotations.NullMarked;
