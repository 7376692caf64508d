/** Tests of client internals that need a store. */
@NullMarked
package io.sierra.client;

import org.jspecify.annotations.NullMarked;
