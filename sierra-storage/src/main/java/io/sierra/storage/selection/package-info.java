/**
 * The selection index: an inverted index from event names and stream categories (the <i>terms</i>)
 * to partition sequences, which lets a filtered read skip the events that cannot match. Each
 * partition is indexed in <i>chunks</i> of consecutive sequences. A query returns a superset of the
 * matches, so the reader still applies its filter. Start with {@link SelectionIndex}.
 */
@NullMarked
package io.sierra.storage.selection;

import org.jspecify.annotations.NullMarked;
