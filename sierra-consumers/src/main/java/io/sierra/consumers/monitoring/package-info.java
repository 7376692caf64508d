/**
 * Monitoring of event consumers: which consumers poll the feed ({@code EFEED}) on this node, and
 * how far consumers lag behind the newest events. Listings and metrics show this data. Start with
 * {@link FeedConsumerRegistry}.
 */
@NullMarked
package io.sierra.consumers.monitoring;

import org.jspecify.annotations.NullMarked;
