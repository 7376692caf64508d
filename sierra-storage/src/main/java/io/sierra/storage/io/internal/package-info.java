/** The byte layout of frames and compressed records, and base classes of views. Not public API. */
@NullMarked
package io.sierra.storage.io.internal;

import org.jspecify.annotations.NullMarked;
