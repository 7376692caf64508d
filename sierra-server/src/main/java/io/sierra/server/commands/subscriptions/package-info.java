/**
 * The commands that wait for new events: subscriptions ({@code ESUB}, {@code EPSUB}), blocking
 * reads ({@code EREAD}, {@code EPREAD}) and Redis pub/sub. Also the commands that acknowledge
 * events and manage the consumer groups that divide partitions among their members. Start with
 * {@link SubscribeCommand} and {@link ClientSubscriptionManager}.
 */
@NullMarked
package io.sierra.server.commands.subscriptions;

import org.jspecify.annotations.NullMarked;
