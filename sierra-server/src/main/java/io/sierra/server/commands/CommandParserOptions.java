package io.sierra.server.commands;

import io.sierra.protocol.id.PartitionKeyRule;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The server settings that affect how the arguments of client commands are parsed.
 *
 * @param strictVersioning true if appends must expect {@code empty} or an exact version
 * @param idsLikeOptions stream ids that are accepted although they look like misspelt options
 * @param keyRule supplies the current rule that derives partition keys from stream ids
 */
public record CommandParserOptions(
        boolean strictVersioning, Set<String> idsLikeOptions, Supplier<PartitionKeyRule> keyRule) {
    public CommandParserOptions {
        idsLikeOptions = Set.copyOf(idsLikeOptions);
    }
}
