package io.sierra.server.command;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * @deprecated Use {@link io.sierra.server.spec.CommandTable}.
 */
@Deprecated
public final class CommandTable {
    private final io.sierra.server.spec.CommandTable table =
            io.sierra.server.spec.CommandTable.load();

    private CommandTable() {}

    public static CommandTable load() {
        return new CommandTable();
    }

    public @Nullable CommandSpec find(String name) {
        var found = table.find(name);
        return found == null ? null : CommandSpec.wrap(found);
    }

    public Collection<CommandSpec> all() {
        return table.all().stream().map(CommandSpec::wrap).toList();
    }

    public io.sierra.server.spec.CommandTable unwrap() {
        return table;
    }
}
