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
 * Reads the settings in the environment. A variable that starts with {@code SIERRA_} or {@code
 * SIERRADB_} is an error unless it is a setting, belongs to another SierraDB program, or describes
 * a Kubernetes service.
 */
final class EnvironmentVariables {
    /** The password of the Spring Boot starter, which is easily mistaken for the server's. */
    static final String CLIENT_PASSWORD = "SIERRA_PASSWORD";

    private static final Pattern PREFIX = Pattern.compile("^SIERRA(DB)?_");

    private static final Map<String, String> KEYS_BY_NAME =
            ConfigOptions.ALL.values().stream()
                    .collect(Collectors.toMap(ConfigOption::environmentName, ConfigOption::key));

    private static final Set<String> OTHER_PROGRAMS =
            Set.of(
                    // The launcher
                    HostEnvironment.INSTALLATION,
                    "SIERRA_ADOPTIUM_URL",
                    "SIERRA_HEAP",
                    "SIERRA_JAVA_OPTS",
                    "SIERRA_JDK_VERSION",
                    "SIERRA_LEAST_HEAP_MB",
                    "SIERRA_LEAST_MEMORY_MB",
                    "SIERRA_MOST_HEAP_MB",
                    "SIERRA_NO_DOWNLOAD",
                    // The benchmarks and the Java test kit
                    "SIERRA_PORT",
                    "SIERRA_TEST_NODES",
                    // The Spring Boot starter
                    CLIENT_PASSWORD,
                    "SIERRA_LAZY",
                    "SIERRA_NODES",
                    "SIERRA_SSLBUNDLE",
                    "SIERRA_SSL_BUNDLE",
                    "SIERRA_TIMEOUT",
                    "SIERRA_USERNAME");

    /** The list and the group among the properties of the Spring Boot starter. */
    private static final Pattern NESTED_SPRING_PROPERTY =
            Pattern.compile("SIERRA_(NODES_\\d+_?|PROCESSORS_\\w+)");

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
                    String name = written.replace('.', '_').toUpperCase(Locale.ROOT);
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
                    } else if (isMistake(name, text)) {
                        problems.add(unknown(written, name));
                    }
                });
        return found;
    }

    /** Rejects a server that has a client's password in place of a login of its own. */
    static void checkClientPassword(Map<String, String> environment, ParsedOptionValues values) {
        if (environment.containsKey(CLIENT_PASSWORD)
                && values.get(ConfigOptions.ACCESS_PASSWORD).isEmpty()
                && values.get(ConfigOptions.ACCESS_USERS_FILE).isEmpty()) {
            values.problem(
                    ConfigOptions.ACCESS_PASSWORD,
                    "only clients read %s: set %s, or unset %1$s for the server"
                            .formatted(
                                    CLIENT_PASSWORD,
                                    ConfigOptions.ACCESS_PASSWORD.environmentName()));
        }
    }

    private static boolean isMistake(String name, String value) {
        return PREFIX.matcher(name).find()
                && !OTHER_PROGRAMS.contains(name)
                && !NESTED_SPRING_PROPERTY.matcher(name).matches()
                && !KUBERNETES_SERVICE.matcher(name + "=" + value).matches();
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
