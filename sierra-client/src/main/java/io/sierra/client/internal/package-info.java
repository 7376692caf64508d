/** Utilities shared by the internal packages of the client. Nothing here or below is public API. */
@NullMarked
package io.sierra.client.internal;

import org.jspecify.annotations.NullMarked;
