package io.sierra.server.cli;

import io.sierra.tools.CommandFailedException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The parsed command-line flags for starting the server. Parses ordinary command lines itself,
 * because loading picocli would almost double the startup time.
 */
final class ServerArguments {
    /** The names of the subcommands, which {@link #parse} must know without loading picocli. */
    static final Set<String> COMMANDS =
            Set.of(
                    "backup", "cluster", "dump", "export", "find", "help", "import", "reindex",
                    "repair", "restore", "scrub", "stats", "verify");

    private final Map<ServerFlag, String> values;
    private final List<RuntimeLogSettings.LevelDirective> log;

    /** Wraps parsed flag values; throws IllegalArgumentException on an unknown log level. */
    ServerArguments(Map<ServerFlag, String> values) {
        this.values = values;
        String levels = values.get(ServerFlag.LOG);
        this.log = levels == null ? List.of() : RuntimeLogSettings.LevelDirective.parse(levels);
    }

    /**
     * Fast path for the usual command line, which has only server flags and their values.
     * Subcommands, help, other flag syntax and usage errors are left to picocli. Avoiding picocli
     * almost halves the startup time: it is compiled for Java 5, and such classes cannot be in the
     * CDS archive that {@code bin/class-archive.sh} creates.
     *
     * @return null if the arguments need picocli
     */
    static @Nullable ServerArguments parse(String... arguments) {
        Map<ServerFlag, String> values = new EnumMap<>(ServerFlag.class);
        Iterator<String> words = List.of(arguments).iterator();
        while (words.hasNext()) {
            String word = words.next();
            int equals = word.startsWith("--") ? word.indexOf('=') : -1;
            if (equals < 0 && !words.hasNext()) {
                return null;
            }
            String name = equals < 0 ? word : word.substring(0, equals);
            String value = equals < 0 ? words.next() : word.substring(equals + 1);
            ServerFlag flag = ServerFlag.named(name);
            if (flag == null || !isLiteral(value) || values.put(flag, value) != null) {
                return null;
            }
        }
        try {
            return new ServerArguments(values);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /** Returns true if the value is plausible, and neither a subcommand nor a quoted string. */
    private static boolean isLiteral(String value) {
        return isPlausible(value)
                && !COMMANDS.contains(value)
                && "\"'".indexOf(value.charAt(0)) < 0;
    }

    /** Returns false if the value is blank, or starts like a flag or an unexpanded path. */
    static boolean isPlausible(String value) {
        return !value.isBlank() && "-~$".indexOf(value.charAt(0)) < 0;
    }

    Map<String, String> settings() {
        Map<String, String> settings = new HashMap<>();
        values.forEach((flag, value) -> {
            if (flag.setting() != null) {
                settings.put(flag.setting(), value);
            }
        });
        return settings;
    }

    /** Returns the {@code --config} path, or null if absent; throws if the path is invalid. */
    @Nullable Path configFile() {
        String file = values.get(ServerFlag.CONFIG);
        try {
            return file == null ? null : Path.of(file);
        } catch (InvalidPathException e) {
            throw new CommandFailedException(
                    "--config must be a path, not '%s': %s".formatted(file, e.getReason()), e);
        }
    }

    List<RuntimeLogSettings.LevelDirective> log() {
        return log;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ServerArguments that && values.equals(that.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    @Override
    public String toString() {
        return values.toString();
    }
}
