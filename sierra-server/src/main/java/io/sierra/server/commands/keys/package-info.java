/**
 * The Redis commands that treat streams as keys and events as entries, such as {@code SCAN}, {@code
 * XADD} and {@code XRANGE}. Start at {@link io.sierra.server.commands.keys.EntryPosition}.
 */
@NullMarked
package io.sierra.server.commands.keys;

import org.jspecify.annotations.NullMarked;
