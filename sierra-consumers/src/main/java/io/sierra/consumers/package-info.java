/**
 * The server side of everything that follows new events. Parsing commands and encoding replies
 * belongs in {@code io.sierra.server.commands}.
 *
 * <ul>
 *   <li>{@code subscription} runs subscriptions and long polls. All other consumers wait through
 *       it.
 *   <li>{@code feed} merges the partitions by time, for {@code EFEED}.
 *   <li>{@code gaps} decides whether a consumer would miss deleted or lost events.
 *   <li>{@code groups} divides the partitions among the members of an {@code EFEED} or {@code
 *       EPSUB} group.
 *   <li>{@code streamgroups} divides the entries of one stream, for {@code XREADGROUP}.
 *   <li>{@code monitoring} tracks the named consumers of the feed, and computes consumer lag.
 * </ul>
 */
@NullMarked
package io.sierra.consumers;

import org.jspecify.annotations.NullMarked;
