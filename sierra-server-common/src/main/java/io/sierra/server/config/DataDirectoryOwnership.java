package io.sierra.server.config;

import io.sierra.storage.io.FileOwnership;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes the files that a command-line tool creates belong to the owner of the local server's data
 * directory, through {@link FileOwnership}. For tools that do not otherwise load the settings.
 */
public final class DataDirectoryOwnership {
    private DataDirectoryOwnership() {}

    /** Selects the data directory of this machine's server, if the settings are valid. */
    public static void applyToNewFiles(
            HostEnvironment host, @Nullable Path configFile, Map<String, String> flags) {
        try {
            ServerConfig config = SettingsLoader.loadOffline(host, configFile, flags);
            FileOwnership.setDataDirectory(config.settings().directory());
        } catch (SettingsException _) {
            // New files then get the owner of their parent directory.
        }
    }
}
