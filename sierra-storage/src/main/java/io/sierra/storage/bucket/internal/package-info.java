/** Cold storage helpers that other packages need. Not public API; may change in any release. */
@NullMarked
package io.sierra.storage.bucket.internal;

import org.jspecify.annotations.NullMarked;
