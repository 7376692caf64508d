/** Filters and encodes the events that are pushed to subscribers. Start with {@link PushFormat}. */
@NullMarked
package io.sierra.server.commands.push;

import org.jspecify.annotations.NullMarked;
