package io.sierra.tools.store;

import io.sierra.backup.restore.RestoreSettings;
import io.sierra.server.config.DataDirectoryOwnership;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.SettingsException;
import io.sierra.server.config.SettingsLoader;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.FileOwnership;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ToolCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Base class of the {@code sierradb} subcommands that work directly on the files in a data
 * directory. It finds the directory from the same flags and configuration as the server.
 */
public abstract class AbstractDataDirectoryCommand extends ToolCommand {
    private final HostEnvironment host;

    @Option(
            names = {"-d", "--dir"},
            paramLabel = "PATH",
            description = "Data directory. Default: the directory that the server would use.")
    private @Nullable String directory;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description =
                    "Configuration file of the server, if the file is not in a default location."
                            + " The command also accepts the other flags of the server, such as"
                            + " --node-index.")
    private @Nullable Path configFile;

    /** The values of the server's other flags, by setting. */
    private Map<String, String> serverFlags = Map.of();

    protected AbstractDataDirectoryCommand(HostEnvironment host) {
        this.host = host;
    }

    /** Sets the values of the server's flags other than {@code --dir}, by setting. */
    public final void useServerFlags(Map<String, String> flags) {
        serverFlags = Map.copyOf(flags);
    }

    /** Returns the options that give a suggested command the same settings, each after a space. */
    final String settingsOptions() {
        return option("--config", configFile)
                + option("--node-index", serverFlags.get("node.index"))
                + option("--node-count", serverFlags.get("node.count"));
    }

    private static String option(String name, @Nullable Object value) {
        return value == null ? "" : " " + name + " " + ShellQuoting.of(value);
    }

    final boolean hasDirOption() {
        return directory != null;
    }

    /** Loads the settings, prints any warnings about them, and returns the data directory. */
    protected final Path dataDirectory() throws SettingsException {
        return serverConfig().settings().directory();
    }

    /** Loads the settings, prints any warnings about them, and selects the owner of new files. */
    final ServerConfig serverConfig() throws SettingsException {
        Map<String, String> flags = new HashMap<>(serverFlags);
        if (directory != null) {
            flags.put("dir", directory);
        }
        ServerConfig loaded = SettingsLoader.loadOffline(host, configFile, flags);
        loaded.warnings().forEach(warning -> err().println("sierradb: " + warning));
        FileOwnership.setDataDirectory(loaded.settings().directory());
        return loaded;
    }

    /** Selects the owner of new files, for a command that works without the settings. */
    final void useLocalDataOwner() {
        DataDirectoryOwnership.applyToNewFiles(host, configFile, serverFlags);
    }

    /** Returns the settings for writing the segments of a backup to the data directory. */
    static RestoreSettings settingsOf(ServerConfig config, boolean isDrill) {
        Path cold = config.settings().archive().directory();
        return new RestoreSettings(
                config.settings().segment().codec(),
                cold == null ? null : cold.toString(),
                new ArchiveGracePeriod(config.settings().archive().grace(), System::nanoTime),
                isDrill);
    }

    final StoreFiles openStore() throws IOException, SettingsException {
        return StoreFiles.open(dataDirectory());
    }

    final Path inWorkingDirectory(Path path) {
        return host.workingDirectory().resolve(path);
    }

    /** Locks a store before it is modified, so that no server can open it in the meantime. */
    static void lock(StoreFiles store) {
        try {
            store.lock();
        } catch (IOException e) {
            throw new CommandFailedException(e.getMessage() + ": stop the server first", e);
        }
    }

    final void requireAtLeast(String option, long number, long min) {
        if (number < min) {
            throw wrongUsage("%s must be %d or more, not %d".formatted(option, min, number));
        }
    }

    final void requireBelow(String option, int number, int end) {
        if (number < 0 || number >= end) {
            throw wrongUsage("%s must be 0 to %d, not %d".formatted(option, end - 1, number));
        }
    }
}
