package io.sierra.server.cli.store;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.tool.ToolCommand;
import io.sierra.server.config.Host;
import io.sierra.server.config.SettingsException;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.config.internal.LocalDataOwner;
import io.sierra.server.config.internal.ServerConfig;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.internal.FileOwnership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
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
                    "Configuration file of the server, if the file is not in a default location.")
    private @Nullable Path configFile;

    protected StoreCommand(Host host) {
        this.host = host;
    }

    final Optional<Path> configFile() {
        return Optional.ofNullable(configFile);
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
        ServerConfig loaded =
                SettingsLoader.loadConfig(
                        host, configFile, directory == null ? Map.of() : Map.of("dir", directory));
        loaded.warnings().forEach(warning -> err().println("sierradb: " + warning));
        err().flush();
        FileOwnership.useDataDirectory(loaded.settings().directory());
        return loaded;
    }

    /** Selects the owner of new files, for a command that works without the settings. */
    final void useLocalDataOwner() {
        LocalDataOwner.useForNewFiles(host, configFile);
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
