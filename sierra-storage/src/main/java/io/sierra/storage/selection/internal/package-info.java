/**
 * The selection index, which lets a filtered read skip the events that cannot match. Start with
 * {@link io.sierra.storage.selection.internal.SelectionIndex}. These classes are not public API.
 */
@NullMarked
package io.sierra.storage.selection.internal;

import org.jspecify.annotations.NullMarked;
