/**
 * Implementation classes of the parent package. They are not public API and may change in any
 * release.
 */
@NullMarked
package io.sierra.storage.bucket.internal;

import org.jspecify.annotations.NullMarked;
