/** Deprecated forwarders to the packages {@code spec}, {@code text} and {@code commands}. */
@NullMarked
package io.sierra.server.command;

import org.jspecify.annotations.NullMarked;
