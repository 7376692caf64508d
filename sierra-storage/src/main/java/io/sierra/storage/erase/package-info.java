/**
 * Deletes events from the append-only log. A deletion is itself an event, a <i>tombstone</i>, which
 * either <i>erases</i> the payload and metadata of events or makes whole events <i>expire</i>.
 * Start with {@link Tombstone}. {@link TombstoneSet} hides the covered events from readers, until
 * compaction has rewritten their segments with {@link SegmentEraser}.
 */
@NullMarked
package io.sierra.storage.erase;

import org.jspecify.annotations.NullMarked;
