/** Tests of the read path. */
@NullMarked
package io.sierra.storage.read;

import org.jspecify.annotations.NullMarked;
