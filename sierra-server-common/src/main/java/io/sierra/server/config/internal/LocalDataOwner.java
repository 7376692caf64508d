package io.sierra.server.config.internal;

import io.sierra.server.config.Host;
import io.sierra.server.config.SettingsException;
import io.sierra.server.config.SettingsLoader;
import io.sierra.storage.io.internal.FileOwnership;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Configures {@link FileOwnership} for a command that does not otherwise need the settings. */
public final class LocalDataOwner {
    private LocalDataOwner() {}

    /** Selects the data directory of this machine's server, if the settings are valid. */
    public static void useForNewFiles(
            Host host, @Nullable Path configFile, Map<String, String> flags) {
        try {
            ServerConfig config = SettingsLoader.loadOfflineConfig(host, configFile, flags);
            FileOwnership.useDataDirectory(config.settings().directory());
        } catch (SettingsException _) {
            // New files then get the owner of their parent directory.
        }
    }
}
