package io.sierra.server.config;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.config.internal.ServerConfig;
import io.sierra.server.text.DidYouMean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Loads settings from all sources, in increasing precedence: defaults, a file, the environment,
 * this node's entry in the file's {@code [[nodes]]}, and command-line flags.
 */
public final class SettingsLoader {
    /** Launcher variables that share the {@code SIERRA_} prefix but are not settings. */
    private static final List<String> OTHER_VARIABLES =
            List.of("SIERRA_JAVA_OPTS", "SIERRA_HEAP", Host.INSTALLATION);

    /** The keys that connect a server to clients and nodes, which offline tools do not use. */
    private static final List<String> ONLINE_PREFIXES =
            List.of("cluster.", "network.", "node.", "replication.", "tls.");

    /** The settings that offline tools use. */
    private static final List<ConfigOption<?>> OFFLINE_OPTIONS =
            List.of(
                    ConfigOptions.DIR,
                    ConfigOptions.ARCHIVE_DIRECTORY,
                    ConfigOptions.ARCHIVE_GRACE_SECONDS,
                    ConfigOptions.SEGMENT_CODEC);

    private final Host host;
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<String, RawSettingValue> values = new LinkedHashMap<>();

    private SettingsLoader(Host host) {
        this.host = host;
    }

    /** The loaded settings, and one line of text per warning for the user. */
    public record Loaded(Settings settings, List<String> warnings) {}

    /**
     * Loads and validates all settings.
     *
     * @param configFile the only file to read; null to search for {@code sierra.toml} or another
     *     format in the working directory, the user's configuration directory and the installation,
     *     in that order
     * @param flags command-line values by key; flags that were not given are absent
     * @throws SettingsException listing every invalid setting
     */
    public static Loaded load(Host host, @Nullable Path configFile, Map<String, String> flags)
            throws SettingsException {
        ServerConfig config = loadConfig(host, configFile, flags);
        return new Loaded(config.settings(), config.warnings());
    }

    /** Like {@link #load}, but includes the settings that {@link Settings} has no component for. */
    public static ServerConfig loadConfig(
            Host host, @Nullable Path configFile, Map<String, String> flags)
            throws SettingsException {
        SettingsLoader loader = new SettingsLoader(host);
        loader.gather(loader.readFile(configFile, flags), flags);
        loader.reportUnknownKeys();
        return loader.build();
    }

    /**
     * Like {@link #loadConfig}, for a tool that works on a node's files. The network and cluster
     * settings may be incomplete, and have their defaults in the result.
     */
    @Internal
    public static ServerConfig loadOfflineConfig(
            Host host, @Nullable Path configFile, Map<String, String> flags)
            throws SettingsException {
        SettingsLoader loader = new SettingsLoader(host);
        ConfigFile file = loader.readFile(configFile, flags);
        loader.gather(file, flags);
        loader.reportUnknownKeys();
        loader.checkNodeSelection(file, flags, loader.removeOnlineValues());
        return loader.build();
    }

    private OptionValues removeOnlineValues() {
        Map<String, RawSettingValue> online = new HashMap<>(values);
        online.keySet().removeIf(key -> ONLINE_PREFIXES.stream().noneMatch(key::startsWith));
        values.keySet().removeAll(online.keySet());
        return new OptionValues(online, problems);
    }

    /** Requires a node index only if the choice of the {@code [[nodes]]} entry matters. */
    private void checkNodeSelection(
            ConfigFile file, Map<String, String> flags, OptionValues online) {
        if (online.isSet(ConfigOptions.NODE_INDEX)) {
            if (online.isSet(ConfigOptions.NODE_COUNT)) {
                ClusterSettingsBuilder.checkIndex(online);
            }
            return;
        }
        for (ConfigOption<?> option : OFFLINE_OPTIONS) {
            if (!flags.containsKey(option.key()) && file.differsByNode(option.key())) {
                problems.add(
                        "%s differs between the [[nodes]] entries: add --node-index with the index of this node, 0 to %d"
                                .formatted(option.key(), file.nodes().size() - 1));
            }
        }
    }

    private ServerConfig build() throws SettingsException {
        OptionValues parsed = new OptionValues(values, problems);
        Settings settings = new SettingsBuilder(parsed, host, warnings).build();
        if (settings == null) {
            throw new SettingsException(problems);
        }
        warnOfUnusedKeys(settings);
        return new ServerConfig(
                settings,
                warnings,
                Duration.ofSeconds(parsed.get(ConfigOptions.ARCHIVE_GRACE_SECONDS)),
                parsed.get(ConfigOptions.DEADLINES_ENABLED),
                parsed.get(ConfigOptions.CACHE_READ_BYTES),
                parsed.get(ConfigOptions.NODE_ZONE),
                parsed.get(ConfigOptions.SEGMENT_CODEC),
                parsed.get(ConfigOptions.CLUSTER_MOVE_BYTES_PER_SECOND).orElse(0L),
                parsed.get(ConfigOptions.CLUSTER_CLONE),
                parsed.get(ConfigOptions.BUCKET_COUNT).isPresent(),
                EffectiveValueFormatter.of(parsed, settings));
    }

    private ConfigFile readFile(@Nullable Path named, Map<String, String> flags) {
        Path file = named == null ? find(flags) : host.workingDirectory().resolve(named);
        if (file == null) {
            return ConfigFile.EMPTY;
        }
        try {
            if (file.toFile().isFile() && file.toFile().length() == 0) {
                warnings.add(file + " is empty and is ignored"); // a full disk can cause this
            }
            return ConfigFile.read(file);
        } catch (IllegalArgumentException e) {
            problems.add(String.valueOf(e.getMessage()));
            return ConfigFile.EMPTY;
        }
    }

    private @Nullable Path find(Map<String, String> flags) {
        List<Path> found = new ArrayList<>(ConfigFile.in(host.workingDirectory()));
        found.addAll(ConfigFile.in(host.configDirectory()));
        if (found.size() > 1) {
            warnings.add(
                    "configuration is read from "
                            + found.getFirst()
                            + " and not from "
                            + found.stream()
                                    .skip(1)
                                    .map(Path::toString)
                                    .collect(Collectors.joining(", ")));
        }
        return found.isEmpty() ? findInstalled(flags) : found.getFirst();
    }

    /**
     * Finds the installation's configuration file, the fallback for users without their own. The
     * file may contain a password and thus be unreadable; it is then skipped if a data directory is
     * given.
     */
    private @Nullable Path findInstalled(Map<String, String> flags) {
        List<Path> found = host.installedConfigDirectory().map(ConfigFile::in).orElse(List.of());
        Path file = found.isEmpty() ? null : found.getFirst();
        boolean namesDirectory =
                flags.containsKey(ConfigOptions.DIR.key())
                        || host.environment().containsKey(ConfigOptions.DIR.environmentName());
        if (file != null && namesDirectory && !Files.isReadable(file)) {
            warnings.add(file + " is ignored: permission denied");
            return null;
        }
        return file;
    }

    private void gather(ConfigFile file, Map<String, String> flags) {
        Map<String, RawSettingValue> fromFlags = new HashMap<>();
        flags.forEach((key, text) -> fromFlags.put(key, new RawSettingValue(text, flagName(key))));

        values.putAll(file.values());
        values.putAll(environment());
        RawSettingValue index = fromFlags.getOrDefault("node.index", values.get("node.index"));
        values.putAll(entryOf(file, index));
        values.putAll(fromFlags);
        if (!file.nodes().isEmpty()) {
            values.putIfAbsent(
                    "node.count",
                    new RawSettingValue("" + file.nodes().size(), "number of [[nodes]]"));
        }
        String peers = addressesIn(file);
        if (!peers.isEmpty()) {
            values.putIfAbsent("network.peers", new RawSettingValue(peers, "[[nodes]]"));
        }
    }

    /** Returns the cluster addresses of the {@code [[nodes]]} entries, comma-separated. */
    private static String addressesIn(ConfigFile file) {
        return file.nodes().stream()
                .map(entry -> entry.get("network.cluster_address"))
                .filter(Objects::nonNull)
                .map(RawSettingValue::text)
                .filter(address -> !ClusterAddressParser.isAutomatic(address))
                .collect(Collectors.joining(","));
    }

    private Map<String, RawSettingValue> environment() {
        Map<String, String> keys = new HashMap<>();
        ConfigOptions.ALL
                .values()
                .forEach(option -> keys.put(option.environmentName(), option.key()));
        Map<String, RawSettingValue> found = new LinkedHashMap<>();
        new TreeMap<>(host.environment())
                .forEach((name, text) -> {
                    String key = keys.get(name.replace('.', '_').toUpperCase(Locale.ROOT));
                    if (key != null) {
                        RawSettingValue other = found.put(key, new RawSettingValue(text, name));
                        if (other != null && !other.text().equals(text)) {
                            problems.add(
                                    other.origin()
                                            + " and "
                                            + name
                                            + " are the same setting: unset one of them");
                        }
                    } else if (name.startsWith(ConfigOption.ENVIRONMENT_PREFIX)
                            && !OTHER_VARIABLES.contains(name)) {
                        warnings.add(
                                "environment variable "
                                        + name
                                        + " is not a setting"
                                        + hint(name, keys.keySet()));
                    }
                });
        return found;
    }

    /** Returns this node's {@code [[nodes]]} entry. An invalid index is reported later. */
    private static Map<String, RawSettingValue> entryOf(
            ConfigFile file, @Nullable RawSettingValue index) {
        int number;
        try {
            number = index == null ? 0 : Integer.parseInt(index.text());
        } catch (NumberFormatException e) {
            return Map.of();
        }
        boolean exists = number >= 0 && number < file.nodes().size();
        return exists ? file.nodes().get(number) : Map.of();
    }

    private static String flagName(String key) {
        String name = key.substring(key.startsWith("network.") ? "network.".length() : 0);
        return "--" + name.replace('.', '-').replace('_', '-');
    }

    private void reportUnknownKeys() {
        values.forEach((key, value) -> {
            if (!ConfigOptions.ALL.containsKey(key)) {
                problems.add(
                        key
                                + " ("
                                + value.origin()
                                + "): unknown setting"
                                + UnusualCharacterHints.hintFor("the name", key)
                                + hint(key, ConfigOptions.ALL.keySet()));
            }
        });
    }

    private static String hint(String word, Collection<String> known) {
        String group =
                known.stream()
                        .filter(key -> key.startsWith(word + "."))
                        .collect(Collectors.joining(", "));
        return group.isEmpty()
                ? DidYouMean.nearest(word, known)
                        .map(key -> "; did you mean " + key + "?")
                        .orElse("")
                : "; this is a section with the settings " + group;
    }

    /** Warns about settings that have no effect, unless they are set to their defaults. */
    private void warnOfUnusedKeys(Settings settings) {
        boolean isSingleNode = settings.cluster() == null;
        String keys =
                ConfigOptions.ALL.values().stream()
                        .filter(option ->
                                !option.isUsed()
                                        || (isSingleNode
                                                && ConfigOptions.CLUSTER_ONLY.contains(option)))
                        .filter(this::isChanged)
                        .map(option ->
                                option.key()
                                        + " ("
                                        + (option.isUsed()
                                                ? "applies only to clusters"
                                                : option.unused())
                                        + ")")
                        .collect(Collectors.joining(", "));
        if (!keys.isEmpty()) {
            warnings.add("these settings have no effect: " + keys);
        }
    }

    private boolean isChanged(ConfigOption<?> option) {
        RawSettingValue value = values.get(option.key());
        return value != null && !option.type().parse(value.text()).equals(option.defaultValue());
    }
}
