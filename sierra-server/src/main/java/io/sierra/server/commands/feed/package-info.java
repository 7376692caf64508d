/**
 * Implements {@code EFEED}, which reads all partitions in time order from one resume token. Start
 * with {@link FeedPoll}, which verifies the token, lets {@link FeedMerger} choose the events of a
 * page, and lets {@link FeedPageEncoder} encode them.
 */
@NullMarked
package io.sierra.server.commands.feed;

import org.jspecify.annotations.NullMarked;
