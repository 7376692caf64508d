/**
 * Deletion of events. Start with {@link io.sierra.storage.erase.Erasure}, the tombstone. {@link
 * io.sierra.storage.erase.Erasures} hides the covered events from readers, until {@link
 * io.sierra.storage.erase.SegmentEraser} has rewritten their segments without them.
 */
@NullMarked
package io.sierra.storage.erase;

import org.jspecify.annotations.NullMarked;
