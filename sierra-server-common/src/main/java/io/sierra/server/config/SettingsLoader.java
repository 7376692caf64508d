package io.sierra.server.config;

import io.sierra.server.text.SpellingSuggester;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Loads settings from all sources, in increasing precedence: defaults, a file, the environment,
 * this node's entry in the file's {@code [[nodes]]}, and command-line flags.
 */
public final class SettingsLoader {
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

    private final HostEnvironment host;
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<String, RawSettingValue> values = new LinkedHashMap<>();

    private SettingsLoader(HostEnvironment host) {
        this.host = host;
    }

    /**
     * Loads and validates all settings.
     *
     * @param configFile the only file to read; null to search for {@code sierra.toml} or another
     *     format in the working directory, the user's configuration directory and the installation,
     *     in that order
     * @param flags command-line values by key; flags that were not given are absent
     * @throws SettingsException listing every invalid setting
     */
    public static ServerConfig load(
            HostEnvironment host, @Nullable Path configFile, Map<String, String> flags)
            throws SettingsException {
        SettingsLoader loader = new SettingsLoader(host);
        loader.gather(loader.readFile(configFile, flags), flags);
        loader.reportUnknownKeys();
        ParsedOptionValues parsed = loader.parse();
        EnvironmentVariables.checkIgnored(host.environment(), parsed, loader.warnings);
        return loader.build(parsed);
    }

    /**
     * Like {@link #load}, for a tool that works on a node's files. The network and cluster settings
     * may be incomplete, and have their defaults in the result.
     */
    public static ServerConfig loadOffline(
            HostEnvironment host, @Nullable Path configFile, Map<String, String> flags)
            throws SettingsException {
        SettingsLoader loader = new SettingsLoader(host);
        ConfigFile file = loader.readFile(configFile, flags);
        loader.gather(file, flags);
        loader.reportUnknownKeys();
        loader.checkNodeSelection(file, flags, loader.removeOnlineValues());
        return loader.build(loader.parse());
    }

    private ParsedOptionValues removeOnlineValues() {
        Map<String, RawSettingValue> online = new HashMap<>(values);
        online.keySet().removeIf(key -> ONLINE_PREFIXES.stream().noneMatch(key::startsWith));
        values.keySet().removeAll(online.keySet());
        return new ParsedOptionValues(online, problems);
    }

    /** Requires a node index only if the choice of the {@code [[nodes]]} entry matters. */
    private void checkNodeSelection(
            ConfigFile file, Map<String, String> flags, ParsedOptionValues online) {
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

    private ParsedOptionValues parse() {
        return new ParsedOptionValues(values, problems);
    }

    private ServerConfig build(ParsedOptionValues parsed) throws SettingsException {
        Settings settings = new SettingsBuilder(parsed, host, warnings).build();
        if (settings == null) {
            throw new SettingsException(problems);
        }
        warnOfUnusedKeys(settings);
        return new ServerConfig(
                settings, warnings, EffectiveSettingsFormatter.of(parsed, settings));
    }

    private ConfigFile readFile(@Nullable Path named, Map<String, String> flags) {
        Path file = named == null ? find(flags) : host.workingDirectory().resolve(named);
        if (file == null) {
            return ConfigFile.EMPTY;
        }
        if (file.toFile().isFile() && file.toFile().length() == 0) { // a full disk can cause this
            problems.add(
                    file + " is empty: restore its settings, or add a comment to use the defaults");
            return ConfigFile.EMPTY;
        }
        try {
            return ConfigFile.read(file);
        } catch (IllegalArgumentException e) {
            problems.add(String.valueOf(e.getMessage()));
            return ConfigFile.EMPTY;
        }
    }

    private @Nullable Path find(Map<String, String> flags) {
        List<Path> found = new ArrayList<>(ConfigFile.in(host.workingDirectory()));
        found.addAll(ConfigFile.in(host.configDirectory()));
        if (found.size() > 1
                && found.get(1).resolveSibling("").equals(found.getFirst().resolveSibling(""))) {
            problems.add(
                    "%s and %s are both configuration files: remove one, or choose one with --config"
                            .formatted(found.getFirst(), found.get(1)));
        } else if (found.size() > 1) {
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
        values.putAll(EnvironmentVariables.read(host.environment(), problems));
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
                ? SpellingSuggester.closestMatch(word, known)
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
