/**
 * The results of commands, independent of their wire encoding. Start with {@link AppendResult}. A
 * {@link Failure} says why a command failed, and its {@link ErrorCode} tells a client whether to
 * retry.
 */
@NullMarked
package io.sierra.protocol.reply;

import org.jspecify.annotations.NullMarked;
