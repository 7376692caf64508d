package io.sierra.server.spec;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes an argument of a command, as {@code COMMAND DOCS} reports it.
 *
 * @param type one of {@code string integer double key pattern unix-time pure-token oneof block}
 * @param token the keyword before the value, or null
 * @param flags any of {@code optional multiple multiple_token}
 * @param arguments the nested arguments of a {@code oneof} or {@code block}; otherwise empty
 */
public record ArgumentSpec(
        String name,
        String type,
        @Nullable String token,
        List<String> flags,
        List<ArgumentSpec> arguments) {}
