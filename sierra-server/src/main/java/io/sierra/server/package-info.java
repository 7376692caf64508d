/**
 * The server: connections, commands, access control, retention, the admin port and the executable.
 * Start with {@link SierraServer}, which connects a node to the client listener ({@code
 * connection}) and the command implementations ({@code commands}).
 */
@NullMarked
package io.sierra.server;

import org.jspecify.annotations.NullMarked;
