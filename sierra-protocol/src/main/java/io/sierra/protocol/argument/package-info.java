/**
 * The rules that reject mistyped command arguments. The server applies them, and clients use them
 * to send only arguments that pass. Start with {@link MistypedAppendCheck}.
 */
@NullMarked
package io.sierra.protocol.argument;

import org.jspecify.annotations.NullMarked;
