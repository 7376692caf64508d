/** Event formats that only the server uses. Not public API. */
@NullMarked
package io.sierra.protocol.event.internal;

import org.jspecify.annotations.NullMarked;
