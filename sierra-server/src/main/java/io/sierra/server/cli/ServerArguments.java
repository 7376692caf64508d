package io.sierra.server.cli;

import io.sierra.server.cli.tool.CommandFailedException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

final class ServerArguments {
    private final Map<ServerFlag, String> values;
    private final List<LogControl.LevelDirective> log;

    /** Wraps parsed flag values; throws IllegalArgumentException on an unknown log level. */
    ServerArguments(Map<ServerFlag, String> values) {
        this.values = values;
        String levels = values.get(ServerFlag.LOG);
        this.log = levels == null ? List.of() : LogControl.LevelDirective.parse(levels);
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

    /** Returns true if the value is not empty and does not look like a flag or a quoted string. */
    private static boolean isLiteral(String value) {
        return !value.isEmpty() && "-\"'".indexOf(value.charAt(0)) < 0;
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

    List<LogControl.LevelDirective> log() {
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
