/**
 * Validates a file, compares it with the store, and appends its events. Start with {@code
 * Importer}, then {@code ImportBatch}.
 */
@NullMarked
package io.sierra.server.cli.transfer.internal.imports;

import org.jspecify.annotations.NullMarked;
