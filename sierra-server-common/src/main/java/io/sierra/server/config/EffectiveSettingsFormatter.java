package io.sierra.server.config;

import io.sierra.cluster.partition.LogCopyThrottle;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Formats the settings that a server runs with, in the syntax of environment variables. */
final class EffectiveSettingsFormatter {
    private EffectiveSettingsFormatter() {}

    static ConfigGetValues of(ParsedOptionValues values, Settings settings) {
        Map<ConfigOption<?>, Object> resolved = resolved(settings);
        resolved.put(
                ConfigOptions.CLUSTER_MOVE_BYTES_PER_SECOND,
                values.get(ConfigOptions.CLUSTER_MOVE_BYTES_PER_SECOND)
                        .orElse(LogCopyThrottle.REBALANCING_BYTES_PER_SECOND));
        Map<String, String> texts = new LinkedHashMap<>();
        for (ConfigOption<?> option : ConfigOptions.ALL.values()) {
            if (!option.isSecret()) {
                Object value = resolved.getOrDefault(option, values.get(option));
                texts.put(option.key(), format(value, values.textOf(option)));
            }
        }
        return new ConfigGetValues(texts);
    }

    /** Returns the actual values of the options that can be {@code auto}. */
    private static Map<ConfigOption<?>, Object> resolved(Settings settings) {
        Map<ConfigOption<?>, Object> values = new HashMap<>();
        values.put(ConfigOptions.DIR, settings.directory());
        values.put(ConfigOptions.ACCESS_PROTECTED_MODE, settings.access().isProtected());
        values.put(ConfigOptions.BUCKET_COUNT, settings.bucket().count());
        values.put(ConfigOptions.PARTITION_COUNT, settings.partition().count());
        values.put(ConfigOptions.SEGMENT_SIZE_BYTES, settings.segment().sizeBytes());
        values.put(ConfigOptions.THREADS_EVENT_LOOPS, settings.threads().eventLoops());
        values.put(ConfigOptions.THREADS_READ, settings.threads().read());
        values.put(ConfigOptions.THREADS_SUBSCRIBE, settings.threads().subscribe());
        values.put(ConfigOptions.THREADS_WRITE, settings.threads().write());
        Settings.Tls tls = settings.tls();
        values.put(
                ConfigOptions.NETWORK_CLIENT_ADDRESS,
                tls != null && tls.isOnly() ? "off" : settings.network().clientAddress());
        HostAndPort admin = settings.admin().address();
        values.put(ConfigOptions.NETWORK_ADMIN_ADDRESS, admin == null ? "off" : admin);
        Settings.Cluster cluster = settings.cluster();
        values.put(
                ConfigOptions.REPLICATION_FACTOR,
                cluster == null ? 1 : cluster.replicationFactor());
        if (cluster != null) {
            values.put(ConfigOptions.NETWORK_CLUSTER_ADDRESS, cluster.address());
        }
        return values;
    }

    /** Formats a value. An absent value is shown as configured: empty, "off" or "auto". */
    private static String format(Object value, String written) {
        return switch (value) {
            case Optional<?> optional ->
                    optional.map(present -> format(present, written)).orElse(written);
            case Collection<?> elements ->
                    elements.stream().map(String::valueOf).collect(Collectors.joining(","));
            case DefaultRespVersion protocol -> protocol.text();
            case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT);
            default -> value.toString();
        };
    }
}
