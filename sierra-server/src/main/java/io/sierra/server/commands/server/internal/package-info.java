/** Implementation classes. They are not public API and may change in any release. */
@NullMarked
package io.sierra.server.commands.server.internal;

import org.jspecify.annotations.NullMarked;
