/** Compares the documented Java API with that of the previous release. */
@NullMarked
package io.sierra.api;

import org.jspecify.annotations.NullMarked;
