package io.sierra.server.config.internal;

import io.sierra.server.config.Settings;
import io.sierra.storage.SegmentCodec;
import java.time.Duration;
import java.util.List;

/**
 * The complete configuration of a server. New settings are added here, because the records in
 * {@link Settings} are public API and cannot get new components.
 *
 * @param warnings for the user, one line each
 * @param archiveGrace {@code archive.grace_seconds}
 * @param firesDeadlines {@code deadlines.enabled}
 * @param readCacheBytes {@code cache.read_bytes}
 * @param zone {@code node.zone}; empty if not set
 * @param codec {@code segment.codec}
 * @param moveBytesPerSecond {@code cluster.move_bytes_per_second}; 0 for {@code auto}
 * @param clones {@code cluster.clone}
 * @param isBucketCountChosen whether {@code bucket.count} is set explicitly
 * @param values for {@code CONFIG GET}
 */
public record ServerConfig(
        Settings settings,
        List<String> warnings,
        Duration archiveGrace,
        boolean firesDeadlines,
        long readCacheBytes,
        String zone,
        SegmentCodec codec,
        long moveBytesPerSecond,
        boolean clones,
        boolean isBucketCountChosen,
        SettingValues values) {
    public ServerConfig {
        warnings = List.copyOf(warnings);
    }
}
