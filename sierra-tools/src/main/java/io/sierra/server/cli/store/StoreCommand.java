package io.sierra.server.cli.store;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.tool.ToolCommand;
import io.sierra.server.config.Host;
import io.sierra.server.config.SettingsException;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.config.internal.LocalDataOwner;
import io.sierra.server.config.internal.ServerConfig;
import io.sierra.storage.backup.internal.restore.RestoreSettings;
import io.sierra.storage.bucket.internal.ArchiveTiming;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.internal.FileOwnership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the subcommands that work on a store's files, located as the server would. */
public abstract class StoreCommand extends ToolCommand {
    private final Host host;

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

    protected StoreCommand(Host host) {
        this.host = host;
    }

    /** Sets the values of the server's flags other than {@code --dir}, by setting. */
    @Internal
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
        return value == null ? "" : " " + name + " " + ShellWord.of(value);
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
        ServerConfig loaded = SettingsLoader.loadOfflineConfig(host, configFile, flags);
        loaded.warnings().forEach(warning -> err().println("sierradb: " + warning));
        err().flush();
        FileOwnership.useDataDirectory(loaded.settings().directory());
        return loaded;
    }

    /** Selects the owner of new files, for a command that works without the settings. */
    final void useLocalDataOwner() {
        LocalDataOwner.useForNewFiles(host, configFile, serverFlags);
    }

    /** Returns the settings for writing the segments of a backup to the data directory. */
    static RestoreSettings settingsOf(ServerConfig config, boolean isDrill) {
        Path cold = config.settings().archive().directory();
        return new RestoreSettings(
                config.codec(),
                cold == null ? null : cold.toString(),
                new ArchiveTiming(config.archiveGrace(), System::nanoTime),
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
}
