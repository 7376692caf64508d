package io.sierra.server.spec;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The specifications of all commands, loaded from {@code commands.json}. */
public final class CommandTable {
    private static final String RESOURCE = "commands.json";
    private static final String FIRST_RELEASE = "0.1.0";

    private final Map<String, CommandSpec> commands = new LinkedHashMap<>();
    private final Map<String, String> releases;
    private final Map<String, ReadKind> readKinds;

    /** Creates the table. {@code releases} maps newer commands to the version that added them. */
    CommandTable(
            List<CommandSpec> commands,
            Map<String, String> releases,
            Map<String, ReadKind> readKinds) {
        this.readKinds = readKinds;
        this.releases = releases;
        for (CommandSpec command : commands) {
            this.commands.put(command.name(), command);
        }
    }

    /** Holds the table, which is immutable, so that a process parses the resource only once. */
    private static final class Loaded {
        static final CommandTable TABLE = read();
    }

    public static CommandTable load() {
        return Loaded.TABLE;
    }

    private static CommandTable read() {
        try (InputStream resource = CommandTable.class.getResourceAsStream(RESOURCE)) {
            if (resource == null) {
                throw new IllegalStateException(RESOURCE + " is missing on the class path");
            }
            return CommandTableReader.read(resource);
        } catch (IOException e) {
            throw new UncheckedIOException(RESOURCE + " cannot be read", e);
        }
    }

    /** Finds a command by case-insensitive name ({@code client|id} for a subcommand), or null. */
    public @Nullable CommandSpec find(String name) {
        String lowerCase = name.toLowerCase(Locale.ROOT);
        int bar = lowerCase.indexOf('|');
        if (bar < 0) {
            return commands.get(lowerCase);
        }
        CommandSpec parent = commands.get(lowerCase.substring(0, bar));
        return parent == null ? null : findSubcommand(parent, lowerCase.substring(bar + 1));
    }

    /** Returns the server version that added a command, or a subcommand's parent command. */
    public String sinceVersion(CommandSpec command) {
        return releases.getOrDefault(command.name().split("\\|", 2)[0], FIRST_RELEASE);
    }

    /** Returns the kind of read that a top-level command declares. */
    public ReadKind readKindOf(CommandSpec command) {
        return Objects.requireNonNull(readKinds.get(command.name()));
    }

    /** The names of all commands, in the same order as {@link #all}. */
    public List<String> names() {
        return List.copyOf(commands.keySet());
    }

    /** All commands, in a fixed order. */
    public Collection<CommandSpec> all() {
        return List.copyOf(commands.values());
    }

    private static @Nullable CommandSpec findSubcommand(CommandSpec parent, String name) {
        for (CommandSpec subcommand : parent.subcommands()) {
            if (subcommand.name().equals(name)) {
                return subcommand.asSubcommandOf(parent);
            }
        }
        return null;
    }
}
