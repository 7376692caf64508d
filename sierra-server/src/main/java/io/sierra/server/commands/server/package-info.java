/**
 * The commands that concern the connection or the server instead of events: Redis's commands for
 * login, transactions and administration, such as {@code HELLO}, {@code MULTI} and {@code ACL}, and
 * SierraDB's commands for backups and cluster changes. Most are answered directly on the event
 * loop. {@link HelloCommand} is a typical example.
 */
@NullMarked
package io.sierra.server.commands.server;

import org.jspecify.annotations.NullMarked;
