package io.sierra.server.commands;

import io.sierra.protocol.id.KeyRule;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The settings that affect argument parsing.
 *
 * @param strictVersioning true if appends must expect {@code empty} or an exact version
 * @param idsLikeOptions stream ids that are accepted although they look like misspelt options
 * @param keyRule supplies the current rule that derives partition keys from stream ids
 */
public record WordOptions(
        boolean strictVersioning, Set<String> idsLikeOptions, Supplier<KeyRule> keyRule) {
    public WordOptions {
        idsLikeOptions = Set.copyOf(idsLikeOptions);
    }
}
