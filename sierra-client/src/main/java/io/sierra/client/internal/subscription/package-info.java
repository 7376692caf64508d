/**
 * Runs the client's subscriptions, each on its own connection and thread. A subscription receives
 * pushed events or polls the time-ordered feed, and resumes from its checkpoints on another node
 * after a failure. Start with {@link SubscriptionRunner}.
 */
@NullMarked
package io.sierra.client.internal.subscription;

import org.jspecify.annotations.NullMarked;
