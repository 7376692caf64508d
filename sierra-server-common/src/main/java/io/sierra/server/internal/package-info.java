/**
 * Classes that the server, the consumer groups and the tools share, and that are not public API.
 * Like the other packages of {@code sierra-server-common}, this package depends on no connection,
 * command or group.
 */
@NullMarked
package io.sierra.server.internal;

import org.jspecify.annotations.NullMarked;
