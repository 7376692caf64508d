/** Deprecated forwarders to {@link io.sierra.server.commands.push}. */
@NullMarked
package io.sierra.server.push;

import org.jspecify.annotations.NullMarked;
