/** Interprets the logs in segment files without opening the store. */
@NullMarked
package io.sierra.storage.offline.internal;

import org.jspecify.annotations.NullMarked;
