package io.sierra.server.command;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * @deprecated Use {@link io.sierra.server.spec.ArgumentSpec}.
 */
@Deprecated
public record ArgumentSpec(
        String name,
        String type,
        @Nullable String token,
        List<String> flags,
        List<ArgumentSpec> arguments) {
    static ArgumentSpec wrap(io.sierra.server.spec.ArgumentSpec spec) {
        return new ArgumentSpec(
                spec.name(),
                spec.type(),
                spec.token(),
                spec.flags(),
                spec.arguments().stream().map(ArgumentSpec::wrap).toList());
    }

    io.sierra.server.spec.ArgumentSpec unwrap() {
        return new io.sierra.server.spec.ArgumentSpec(
                name, type, token, flags, arguments.stream().map(ArgumentSpec::unwrap).toList());
    }
}
