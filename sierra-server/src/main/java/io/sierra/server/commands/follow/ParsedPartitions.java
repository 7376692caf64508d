package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.PartitionSetText;
import io.sierra.server.commands.internal.TagKeyParser;
import org.jspecify.annotations.Nullable;

/** A subscription's partitions. {@code tagProblem} is set if the store rejects their tags. */
record ParsedPartitions(PartitionSet set, @Nullable Failure tagProblem) {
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
