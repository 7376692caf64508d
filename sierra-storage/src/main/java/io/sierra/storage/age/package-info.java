/** How old the events of a store are, by its segments and by a clock that may be wrong. */
@NullMarked
package io.sierra.storage.age;

import org.jspecify.annotations.NullMarked;
