/** The results of commands: {@link AppendResult}, {@link Failure} and {@link ErrorCode}. */
@NullMarked
package io.sierra.protocol.reply;

import org.jspecify.annotations.NullMarked;
