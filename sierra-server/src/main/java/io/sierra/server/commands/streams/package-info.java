/**
 * The Redis commands for keys and streams, such as {@code SCAN}, {@code XADD} and {@code XRANGE},
 * which let existing Redis clients use the event store. They present each stream as a key, and each
 * event as a stream entry. Start with {@link AddCommand}; {@link EntryIdResolver} maps entry ids to
 * stream versions.
 */
@NullMarked
package io.sierra.server.commands.streams;

import org.jspecify.annotations.NullMarked;
