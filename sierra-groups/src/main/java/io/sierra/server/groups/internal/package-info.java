/** Implementation types of consumer groups. They are not public API. */
@NullMarked
package io.sierra.server.groups.internal;

import org.jspecify.annotations.NullMarked;
