/**
 * Implements {@code EFEED}, with which a consumer reads the feed: the events of all partitions,
 * merged by time. Each reply is a page of events with a token from which the next request resumes.
 * Consumers can also divide the partitions as a consumer group.
 *
 * <p>Start with {@code FeedPoll}, which has {@code io.sierra.consumers.feed} verify the token and
 * choose the events, and has {@code FeedPageEncoder} encode them. {@code ConsumerGroupFeedPoll} is
 * its counterpart for groups.
 */
@NullMarked
package io.sierra.server.commands.feed;

import org.jspecify.annotations.NullMarked;
