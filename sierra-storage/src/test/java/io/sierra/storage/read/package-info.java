/** Tests of reading. */
@NullMarked
package io.sierra.storage.read;

import org.jspecify.annotations.NullMarked;
