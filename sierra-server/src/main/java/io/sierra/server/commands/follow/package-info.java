/**
 * Commands that wait for new events: subscriptions, consumer groups on partitions, blocking reads
 * and pub/sub channels. Start with {@link SubscribeCommand} and {@link ClientSubscriptions}.
 */
@NullMarked
package io.sierra.server.commands.follow;

import org.jspecify.annotations.NullMarked;
