package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.PartitionSetText;
import io.sierra.server.commands.internal.TagKeyParser;
import org.jspecify.annotations.Nullable;

/**
 * The partition set of a subscription, in which tags may stand for partition keys.
 *
 * @param tagProblem the reason why the store rejects the tags, or null
 */
record ParsedPartitions(PartitionSet set, @Nullable Failure tagProblem) {
    /** Returns null if the text is not a set of partitions. */
    static @Nullable ParsedPartitions of(byte[] text, KeyRule keyRule) {
        PartitionSet plain = PartitionSetText.parse(text);
        if (plain != null) {
            return new ParsedPartitions(plain, /* tagProblem= */ null);
        }
        PartitionSet tagged = PartitionSetText.parse(TagKeyParser.replaceIn(text));
        return tagged == null
                ? null
                : new ParsedPartitions(tagged, TagKeyParser.problemWith(keyRule));
    }
}
