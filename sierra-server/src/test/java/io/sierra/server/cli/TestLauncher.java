package io.sierra.server.cli;

import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.Settings;
import java.util.List;

/** Launches a real server from {@link Settings} alone. */
final class TestLauncher {
    private TestLauncher() {}

    static ServerLauncher.RunningServer launch(Settings settings) {
        return new NodeLauncher()
                .launch(new ServerConfig(settings, List.of(), ConfigGetValues.NONE));
    }
}
