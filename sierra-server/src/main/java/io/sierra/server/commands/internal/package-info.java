/** Implementation classes of commands. They are not public API and may change in any release. */
@NullMarked
package io.sierra.server.commands.internal;

import org.jspecify.annotations.NullMarked;
