/**
 * Parses JSON Lines, JSON arrays and CSV into events. Start with {@code RecordReader}, then {@code
 * EventLineReader}.
 */
@NullMarked
package io.sierra.server.cli.transfer.internal.format;

import org.jspecify.annotations.NullMarked;
