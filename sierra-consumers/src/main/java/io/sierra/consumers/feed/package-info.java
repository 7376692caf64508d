/**
 * The engine of the feed ({@code EFEED}): the events of all partitions, merged by time. Start with
 * {@link FeedMerger}, which chooses the events of one page from a {@code PartitionCursor} for each
 * partition. {@link FeedStartResolver} verifies the token at which a page starts, and {@link
 * PollingMember} represents a member of a consumer group between its polls.
 *
 * <p>Requests and replies belong in {@code io.sierra.server.commands.feed}, which supplies a {@link
 * FeedEventEncoder}. See docs/internals/architecture.md#the-feed.
 */
@NullMarked
package io.sierra.consumers.feed;

import org.jspecify.annotations.NullMarked;
