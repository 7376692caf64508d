/** Decides in the background which segments move to an archive, and tells how much is where. */
@NullMarked
package io.sierra.storage.archive;

import org.jspecify.annotations.NullMarked;
