package io.sierra.server.config;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The environment variables, directories, operating system and processor count from which settings
 * and their defaults are derived.
 */
public record HostEnvironment(
        Map<String, String> environment,
        Path workingDirectory,
        Path home,
        String osName,
        int processors) {
    /** The environment variable in which {@code bin/sierradb} passes the installation directory. */
    static final String INSTALLATION = "SIERRA_HOME";

    public static HostEnvironment current() {
        return new HostEnvironment(
                System.getenv(),
                Path.of("").toAbsolutePath(),
                homeOf(System.getenv(), System.getProperty("user.home", ".")),
                System.getProperty("os.name", ""),
                Runtime.getRuntime().availableProcessors());
    }

    /** Returns {@code $HOME} if that is an absolute path, or else the JVM's {@code userHome}. */
    static Path homeOf(Map<String, String> environment, String userHome) {
        Path home = Path.of(environment.getOrDefault("HOME", ""));
        return home.isAbsolute() ? home : Path.of(userHome);
    }

    Path dataDirectory() {
        return base("XDG_DATA_HOME", ".local/share").resolve("sierradb").resolve("db");
    }

    Path configDirectory() {
        return base("XDG_CONFIG_HOME", ".config").resolve("sierradb");
    }

    /** Returns the installation's configuration directory, which all users share. */
    Optional<Path> installedConfigDirectory() {
        return Optional.ofNullable(environment.get(INSTALLATION))
                .map(directory -> Path.of(directory, "config"));
    }

    private Path base(String xdgName, String xdgDefault) {
        String os = osName.toLowerCase(Locale.ROOT);
        if (os.contains("mac")) {
            return home.resolve("Library").resolve("Application Support");
        }
        if (os.contains("win")) {
            String roaming = environment.getOrDefault("APPDATA", "");
            return roaming.isEmpty() ? home.resolve("AppData/Roaming") : Path.of(roaming);
        }
        // The XDG specification requires that relative paths in these variables are ignored.
        String xdg = environment.getOrDefault(xdgName, "");
        return xdg.startsWith("/") ? Path.of(xdg) : home.resolve(xdgDefault);
    }
}
