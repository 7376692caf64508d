package io.sierra.server.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An isolated fake machine for one test: home directory, working directory and environment. */
final class TestHost {
    static final int PROCESSORS = 6;

    final Path working;
    final Path home;
    final Map<String, String> environment = new HashMap<>();
    final Map<String, String> flags = new HashMap<>();
    @Nullable Path configFile;

    TestHost(Path root) throws IOException {
        working = Files.createDirectories(root.resolve("work"));
        home = Files.createDirectories(root.resolve("home"));
    }

    void write(String name, String text) throws IOException {
        Files.writeString(working.resolve(name), text);
    }

    void writeUserConfig(String name, String text) throws IOException {
        Path directory = Files.createDirectories(home.resolve(".config/sierradb"));
        Files.writeString(directory.resolve(name), text);
    }

    void writeInstalledConfig(String name, String text) throws IOException {
        Path installation = home.resolve("installation");
        environment.put(HostEnvironment.INSTALLATION, installation.toString());
        Path directory = Files.createDirectories(installation.resolve("config"));
        Files.writeString(directory.resolve(name), text);
    }

    ServerConfig load() throws SettingsException {
        return SettingsLoader.load(host(), configFile, flags);
    }

    private HostEnvironment host() {
        return new HostEnvironment(environment, working, home, "Linux", PROCESSORS);
    }

    Settings settings() throws SettingsException {
        return load().settings();
    }

    String failure() {
        try {
            load();
        } catch (SettingsException e) {
            return String.valueOf(e.getMessage());
        }
        throw new AssertionError("the settings were accepted");
    }
}
