package io.sierra.server.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.text.Utf8;
import io.sierra.server.text.UuidParser;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses a hash tag such as <code>{order-1}</code> that a client gives in place of a partition key.
 * All streams with that tag in their id share one partition key.
 */
public final class HashTagParser {
    private static final Pattern TAG = Pattern.compile("\\{[^}]+}");

    /** A tag that is a whole element of a comma-separated list. */
    private static final Pattern LISTED_TAG =
            Pattern.compile("(?<![^,]) *+(\\{[^}]{1,255}+}) *+(?![^,])");

    private HashTagParser() {}

    /**
     * Returns the partition key of the streams with this tag, or null if the argument is not
     * exactly one tag. A UUID in braces is a UUID, not a tag.
     */
    public static @Nullable PartitionKey parse(byte[] word) {
        boolean isTag =
                StreamId.problemWith(word) == null
                        && Utf8.isValid(word)
                        && TAG.matcher(new String(word, UTF_8)).matches()
                        && UuidParser.parse(word) == null;
        return isTag ? PartitionKeyRule.TAG.keyOf(StreamId.ofUtf8(word)) : null;
    }

    /** Replaces each tag in a comma-separated list of partitions with its key. */
    public static byte[] replaceTagsWithKeys(byte[] list) {
        if (!Utf8.isValid(list)) {
            return list;
        }
        return LISTED_TAG
                .matcher(new String(list, UTF_8))
                .replaceAll(tag -> {
                    PartitionKey key = parse(tag.group(1).getBytes(UTF_8));
                    return key == null ? Matcher.quoteReplacement(tag.group()) : key.toString();
                })
                .getBytes(UTF_8);
    }

    /** Returns why a store with this key rule rejects tags, or null if it accepts them. */
    public static @Nullable Failure checkTagsSupported(PartitionKeyRule rule) {
        return switch (rule) {
            case TAG -> null;
            case NAME ->
                    new Failure.InvalidArgument(
                            "invalid partition key: expected a UUID, because this store was created"
                                    + " without tag support");
            case UNKNOWN -> new Failure.NoLeader(0); // the cluster has not formed yet
        };
    }
}
