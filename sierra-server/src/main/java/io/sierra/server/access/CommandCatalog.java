package io.sierra.server.access;

import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Commands that a user may be allowed to run, by name and category. The categories are those of
 * {@code commands.json}. Subcommands are allowed one by one.
 */
public final class CommandCatalog {
    static final String ALL = "@all";

    /** Commands by name or category, in lower case. */
    private final Map<String, Set<String>> commands = new TreeMap<>();

    public CommandCatalog(CommandTable table) {
        for (CommandSpec command : table.all()) {
            List<CommandSpec> parts = new ArrayList<>(command.withSubcommands());
            if (parts.size() > 1 && command.arity() < -1) {
                parts.removeFirst(); // useless without a subcommand
            }
            for (CommandSpec part : parts) {
                add(command.name(), part.name());
                add(part.name(), part.name());
                add(ALL, part.name());
                part.aclCategories().forEach(category -> add(category, part.name()));
            }
        }
    }

    private void add(String word, String command) {
        commands.computeIfAbsent(word, _ -> new LinkedHashSet<>()).add(command);
    }

    /**
     * Commands that a word of a rule stands for: {@code get}, {@code client}, {@code client|list}
     * or {@code @read}, in upper or lower case. Null if there are none.
     */
    @Nullable Set<String> named(String word) {
        return commands.get(word.toLowerCase(Locale.ROOT));
    }

    /** The names of all categories but {@code all}, without their {@code @}, sorted. */
    public List<String> categories() {
        return commands.keySet().stream()
                .filter(word -> word.startsWith("@") && !word.equals(ALL))
                .map(word -> word.substring(1))
                .toList();
    }

    /** The commands of a category, which is named without its {@code @}; null if there is none. */
    public @Nullable Set<String> inCategory(String category) {
        return named("@" + category);
    }

    /**
     * @deprecated Use {@link #CommandCatalog(CommandTable)}.
     */
    @Deprecated
    public CommandCatalog(io.sierra.server.command.CommandTable table) {
        this(table.unwrap());
    }
}
