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
 * The commands that ACL rules can name, indexed by name and by the categories in {@code
 * commands.json}. Each subcommand has its own permission.
 */
public final class AclCommandCatalog {
    static final String ALL = "@all";

    /** Maps a lower-case command name or category to the commands that it covers. */
    private final Map<String, Set<String>> commands = new TreeMap<>();

    public AclCommandCatalog(CommandTable table) {
        for (CommandSpec command : table.all()) {
            List<CommandSpec> parts = new ArrayList<>(command.selfAndSubcommands());
            if (parts.size() > 1 && command.arity() < -1) {
                parts.removeFirst(); // the command cannot run without a subcommand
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
     * Returns the commands that a name such as {@code get}, {@code client}, {@code client|list} or
     * {@code @read} covers, ignoring case, or null if the name is unknown.
     */
    @Nullable Set<String> named(String word) {
        return commands.get(word.toLowerCase(Locale.ROOT));
    }

    /** Returns the sorted category names except {@code all}, without the leading {@code @}. */
    public List<String> categories() {
        return commands.keySet().stream()
                .filter(word -> word.startsWith("@") && !word.equals(ALL))
                .map(word -> word.substring(1))
                .toList();
    }

    /** Returns the commands of a category (given without {@code @}), or null if it is unknown. */
    public @Nullable Set<String> commandsInCategory(String category) {
        return named("@" + category);
    }
}
