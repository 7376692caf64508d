/** Parsed commands that append, subscribe or poll, one record each. Start with {@link Command}. */
@NullMarked
package io.sierra.protocol.command;

import org.jspecify.annotations.NullMarked;
