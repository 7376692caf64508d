/** Implementation classes of connections. They are not public API and may change in any release. */
@NullMarked
package io.sierra.server.connection.internal;

import org.jspecify.annotations.NullMarked;
