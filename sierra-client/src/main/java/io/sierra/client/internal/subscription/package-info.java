/**
 * Runs subscriptions and resumes them after a lost connection. Start with {@link
 * io.sierra.client.internal.subscription.SubscriptionRunner}.
 */
@NullMarked
package io.sierra.client.internal.subscription;

import org.jspecify.annotations.NullMarked;
