/** Implementation classes of this module. They are not public API and may change in any release. */
@NullMarked
package io.sierra.server.text.internal;

import org.jspecify.annotations.NullMarked;
