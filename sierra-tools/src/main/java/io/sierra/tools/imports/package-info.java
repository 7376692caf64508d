/**
 * Implements {@code sierradb import}, which appends the events of a file or pipe to a running
 * server. It validates the input, compares it with the store, and appends in pipelined batches.
 * Event ids are deterministic, so an interrupted import can be repeated without duplicates. Start
 * with {@link Importer}, then {@code ImportBatch}.
 */
@NullMarked
package io.sierra.tools.imports;

import org.jspecify.annotations.NullMarked;
