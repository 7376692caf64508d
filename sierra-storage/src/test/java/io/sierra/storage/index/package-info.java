/** Tests of the indexes, most of which compare lookups with the {@link IndexModel}. */
@NullMarked
package io.sierra.storage.index;

import org.jspecify.annotations.NullMarked;
