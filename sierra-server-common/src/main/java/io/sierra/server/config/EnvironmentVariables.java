package io.sierra.server.config;

import io.sierra.server.text.SpellingSuggester;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads the settings in the environment. Applications often share that environment, so a variable
 * that starts with {@code SIERRA_} or {@code SIERRADB_} is an error only if it is evidently meant
 * for the server.
 */
final class EnvironmentVariables {
    private static final Pattern PREFIX = Pattern.compile("^SIERRA(DB)?_");

    private static final Map<String, String> KEYS_BY_NAME =
            ConfigOptions.ALL.values().stream()
                    .collect(Collectors.toMap(ConfigOption::environmentName, ConfigOption::key));

    /** The variables with which the launcher configures the server's process. */
    private static final Set<String> LAUNCHER =
            Set.of(HostEnvironment.INSTALLATION, "SIERRA_HEAP", "SIERRA_JAVA_OPTS");

    private static final Pattern PASSWORD =
            Pattern.compile(".*(PASSW.*|_(REQUIRE)?PASS|_PWD|_SECRET|_AUTH)");

    /** Matches {@code NAME=value}, because only the value tells a service's port from a mistake. */
    private static final Pattern KUBERNETES_SERVICE =
            Pattern.compile(
                    """
                    \\w+_( SERVICE_HOST=.*
                         | SERVICE_PORT(_\\w+)?=.*
                         | PORT=(tcp|udp|sctp)://.*
                         | PORT_\\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?=.* )
                    """,
                    Pattern.COMMENTS);

    /**
     * The settings that would leave the server more open if an unset shell variable emptied them.
     */
    private static final Pattern SECURITY_SETTING =
            Pattern.compile("(access|tls)\\..*|cluster\\.keys");

    private EnvironmentVariables() {}

    /** Returns the values by setting, and adds one line per error to {@code problems}. */
    static Map<String, RawSettingValue> read(
            Map<String, String> environment, List<String> problems) {
        Map<String, RawSettingValue> found = new LinkedHashMap<>();
        new TreeMap<>(environment)
                .forEach((written, text) -> {
                    String name = normalize(written);
                    String key = KEYS_BY_NAME.get(name);
                    if (key != null && text.isBlank() && SECURITY_SETTING.matcher(key).matches()) {
                        problems.add(
                                written
                                        + " (environment): is empty; give it a value, or unset the"
                                        + " variable");
                    } else if (key != null) {
                        RawSettingValue other = found.put(key, new RawSettingValue(text, written));
                        if (other != null && !other.text().equals(text)) {
                            problems.add(
                                    "%s and %s are the same setting: unset one of them"
                                            .formatted(other.origin(), written));
                        }
                    } else if (isUnknown(written, text) && isMeantForServer(name)) {
                        problems.add(unknown(written, name));
                    }
                });
        return found;
    }

    /**
     * Warns of the variables that the server ignores. If one of them looks like a password, the
     * server must have a login, or else it would be open by mistake.
     */
    static void checkIgnored(
            Map<String, String> environment, ParsedOptionValues values, List<String> warnings) {
        List<String> ignored =
                environment.entrySet().stream()
                        .filter(variable -> isUnknown(variable.getKey(), variable.getValue()))
                        .map(Map.Entry::getKey)
                        .filter(written -> !isMeantForServer(normalize(written)))
                        .sorted()
                        .toList();
        if (!ignored.isEmpty()) {
            warnings.add(
                    "these environment variables are not settings of the server, and are ignored: "
                            + String.join(", ", ignored));
        }
        boolean hasLogin =
                values.get(ConfigOptions.ACCESS_PASSWORD).isPresent()
                        || values.get(ConfigOptions.ACCESS_USERS_FILE).isPresent();
        for (String written : ignored) {
            if (!hasLogin
                    && PASSWORD.matcher(normalize(written)).matches()
                    && !environment.getOrDefault(written, "").isBlank()) {
                values.problem(
                        ConfigOptions.ACCESS_PASSWORD,
                        "the server does not read %s: set %s, or unset %1$s for the server"
                                .formatted(
                                        written, ConfigOptions.ACCESS_PASSWORD.environmentName()));
            }
        }
    }

    private static String normalize(String written) {
        return written.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    private static boolean isUnknown(String written, String value) {
        String name = normalize(written);
        return PREFIX.matcher(name).find()
                && !KEYS_BY_NAME.containsKey(name)
                && !LAUNCHER.contains(name)
                && !KUBERNETES_SERVICE.matcher(name + "=" + value).matches();
    }

    private static boolean isMeantForServer(String name) {
        String rest = PREFIX.matcher(name).replaceFirst("");
        return KEYS_BY_NAME.values().stream().anyMatch(key -> resembles(rest, key));
    }

    /**
     * Returns true if a name starts with a setting's section, has at most one typo, or omits the
     * section. A single word, such as {@code KEY} or {@code ENABLED}, is too common for the latter.
     */
    private static boolean resembles(String name, String key) {
        String setting = normalize(key);
        int sectionEnd = key.indexOf('.') + 1;
        return name.equals(setting)
                || SpellingSuggester.isOneEditApart(name, setting)
                || (sectionEnd > 0 && name.startsWith(setting.substring(0, sectionEnd)))
                || (name.contains("_") && name.equals(setting.substring(sectionEnd)));
    }

    /** Formats the error without the value, which may be a password. */
    private static String unknown(String written, String name) {
        return written
                + " (environment): unknown setting"
                + UnusualCharacterHints.hintFor("the name", written)
                + intendedName(name)
                        .map("; did you mean %s?"::formatted)
                        .orElse("; correct the name, or unset the variable");
    }

    /** Returns the setting whose section a name omits, or else the nearest setting. */
    private static Optional<String> intendedName(String name) {
        String rest = PREFIX.matcher(name).replaceFirst("");
        List<String> settings = KEYS_BY_NAME.keySet().stream().sorted().toList();
        return settings.stream()
                .filter(setting -> setting.endsWith("_" + rest))
                .findFirst()
                .or(() ->
                        SpellingSuggester.closestMatch(
                                ConfigOption.ENVIRONMENT_PREFIX + rest, settings));
    }
}
