package io.sierra.server.cli;

import io.sierra.server.config.Settings;
import io.sierra.server.config.internal.ServerConfig;
import io.sierra.server.config.internal.SettingValues;
import io.sierra.storage.SegmentCodec;
import java.time.Duration;
import java.util.List;

/** Launches a real server from {@link Settings} alone. */
final class TestLauncher {
    private TestLauncher() {}

    static ServerLauncher.RunningServer launch(Settings settings) {
        return new NodeLauncher()
                .launch(
                        new ServerConfig(
                                settings,
                                List.of(),
                                /* archiveGrace= */ Duration.ZERO,
                                /* firesDeadlines= */ true,
                                settings.cache().capacityBytes(),
                                /* zone= */ "",
                                SegmentCodec.NONE,
                                /* moveBytesPerSecond= */ 0,
                                /* clones= */ false,
                                /* isBucketCountChosen= */ true,
                                SettingValues.NONE));
    }
}
