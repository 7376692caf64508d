/** Tracks pending deadlines, and decides when they are due. Not public API. */
@NullMarked
package io.sierra.storage.deadline.internal;

import org.jspecify.annotations.NullMarked;
