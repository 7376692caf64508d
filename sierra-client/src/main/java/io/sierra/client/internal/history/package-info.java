/** Detects that the store no longer has the history that a consumer has passed. */
@NullMarked
package io.sierra.client.internal.history;

import org.jspecify.annotations.NullMarked;
