/**
 * The description of every client command: its arguments, flags, ACL categories and documentation,
 * loaded from {@code commands.json}. Command dispatch, ACL rules and the replies to {@code COMMAND}
 * and {@code HELP} all derive from it. Start with {@link CommandTable}.
 */
@NullMarked
package io.sierra.server.spec;

import org.jspecify.annotations.NullMarked;
