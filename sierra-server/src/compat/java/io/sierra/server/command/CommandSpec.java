package io.sierra.server.command;

import java.util.List;

/**
 * @deprecated Use {@link io.sierra.server.spec.CommandSpec}.
 */
@Deprecated
public record CommandSpec(
        String name,
        int arity,
        List<String> flags,
        int firstKey,
        int lastKey,
        int keyStep,
        List<String> aclCategories,
        String summary,
        String group,
        String complexity,
        List<ArgumentSpec> arguments,
        List<CommandSpec> subcommands) {
    public boolean acceptsCount(int count) {
        return unwrap().acceptsCount(count);
    }

    public List<CommandSpec> withSubcommands() {
        return unwrap().withSubcommands().stream().map(CommandSpec::wrap).toList();
    }

    static CommandSpec wrap(io.sierra.server.spec.CommandSpec spec) {
        return new CommandSpec(
                spec.name(),
                spec.arity(),
                spec.flags(),
                spec.firstKey(),
                spec.lastKey(),
                spec.keyStep(),
                spec.aclCategories(),
                spec.summary(),
                spec.group(),
                spec.complexity(),
                spec.arguments().stream().map(ArgumentSpec::wrap).toList(),
                spec.subcommands().stream().map(CommandSpec::wrap).toList());
    }

    io.sierra.server.spec.CommandSpec unwrap() {
        return new io.sierra.server.spec.CommandSpec(
                name,
                /* implementation= */ "",
                arity,
                flags,
                firstKey,
                lastKey,
                keyStep,
                aclCategories,
                summary,
                group,
                complexity,
                arguments.stream().map(ArgumentSpec::unwrap).toList(),
                subcommands.stream().map(CommandSpec::unwrap).toList());
    }
}
