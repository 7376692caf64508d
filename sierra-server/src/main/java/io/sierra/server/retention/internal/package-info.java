/** Implementation classes of retention. They are not public API and may change in any release. */
@NullMarked
package io.sierra.server.retention.internal;

import org.jspecify.annotations.NullMarked;
