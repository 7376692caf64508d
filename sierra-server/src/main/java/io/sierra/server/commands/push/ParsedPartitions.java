package io.sierra.server.commands.push;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.HashTagParser;
import io.sierra.server.commands.PartitionSetParser;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that an EPSUB argument or a pub/sub channel name selects. {@code tagProblem} is
 * the error if the text uses hash tags, but the store does not support them.
 */
public record ParsedPartitions(PartitionSet set, @Nullable Failure tagProblem) {
    public static @Nullable ParsedPartitions of(byte[] text, PartitionKeyRule keyRule) {
        PartitionSet plain = PartitionSetParser.parse(text);
        if (plain != null) {
            return new ParsedPartitions(plain, /* tagProblem= */ null);
        }
        PartitionSet tagged = PartitionSetParser.parse(HashTagParser.replaceTagsWithKeys(text));
        return tagged == null
                ? null
                : new ParsedPartitions(tagged, HashTagParser.checkTagsSupported(keyRule));
    }
}
