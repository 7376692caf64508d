/**
 * Deprecated forwarders to {@code server.spec}, {@code server.text} and {@code server.commands}.
 */
@NullMarked
package io.sierra.server.command;

import org.jspecify.annotations.NullMarked;
