/** Writes the events and deadlines of a store as JSON Lines. Start with {@code Exporter}. */
@NullMarked
package io.sierra.server.cli.transfer.internal.exports;

import org.jspecify.annotations.NullMarked;
