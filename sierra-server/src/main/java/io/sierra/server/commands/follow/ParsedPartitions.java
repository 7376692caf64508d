package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.PartitionSetText;
import io.sierra.server.commands.internal.TagKeys;
import org.jspecify.annotations.Nullable;

/**
 * The partitions of a subscription, in whose text a tag may replace a partition key.
 *
 * @param tagProblem why the store rejects the tags in the text; null if there is no problem
 */
record ParsedPartitions(PartitionSet set, @Nullable Failure tagProblem) {
    /** Returns null if the text is not a set of partitions. */
    static @Nullable ParsedPartitions of(byte[] text, KeyRule keyRule) {
        PartitionSet plain = PartitionSetText.parse(text);
        if (plain != null) {
            return new ParsedPartitions(plain, /* tagProblem= */ null);
        }
        PartitionSet tagged = PartitionSetText.parse(TagKeys.replaceIn(text));
        return tagged == null ? null : new ParsedPartitions(tagged, TagKeys.problemWith(keyRule));
    }
}
