/** Reply options that commands and encoders share. Not public API. */
@NullMarked
package io.sierra.server.resp.internal;

import org.jspecify.annotations.NullMarked;
