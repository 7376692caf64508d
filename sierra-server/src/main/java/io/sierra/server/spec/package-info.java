/** Command metadata for {@code COMMAND}, {@code HELP} and ACLs. Start with {@link CommandTable}. */
@NullMarked
package io.sierra.server.spec;

import org.jspecify.annotations.NullMarked;
