/**
 * Parses the files that {@code sierradb import} reads: JSON Lines, JSON arrays and CSV, also from
 * gzip or a pipe. Start with {@link RecordReader}, which splits the input into records. {@link
 * EventLineReader} then turns each record into an {@link EventLine}.
 */
@NullMarked
package io.sierra.tools.format;

import org.jspecify.annotations.NullMarked;
