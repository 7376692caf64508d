package io.sierra.server.config;

import io.sierra.server.config.internal.SettingValues;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Formats the settings that a server runs with, in the syntax of environment variables. */
final class EffectiveValueFormatter {
    private EffectiveValueFormatter() {}

    static SettingValues of(OptionValues values, Settings settings) {
        Map<Option<?>, Object> resolved = resolved(settings);
        Map<String, String> texts = new LinkedHashMap<>();
        for (Option<?> option : Options.ALL.values()) {
            if (!option.isSecret()) {
                Object value = resolved.getOrDefault(option, values.get(option));
                texts.put(option.key(), format(value, values.textOf(option)));
            }
        }
        return new SettingValues(texts);
    }

    /** Returns the actual values of the options that can be {@code auto}. */
    private static Map<Option<?>, Object> resolved(Settings settings) {
        Map<Option<?>, Object> values = new HashMap<>();
        values.put(Options.DIR, settings.directory());
        values.put(Options.ACCESS_PROTECTED_MODE, settings.access().isProtected());
        values.put(Options.BUCKET_COUNT, settings.bucket().count());
        values.put(Options.PARTITION_COUNT, settings.partition().count());
        values.put(Options.SEGMENT_SIZE_BYTES, settings.segment().sizeBytes());
        values.put(Options.THREADS_EVENT_LOOPS, settings.threads().eventLoops());
        values.put(Options.THREADS_READ, settings.threads().read());
        values.put(Options.THREADS_SUBSCRIBE, settings.threads().subscribe());
        values.put(Options.THREADS_WRITE, settings.threads().write());
        HostAndPort admin = settings.admin().address();
        values.put(Options.NETWORK_ADMIN_ADDRESS, admin == null ? "off" : admin);
        Settings.Cluster cluster = settings.cluster();
        values.put(Options.REPLICATION_FACTOR, cluster == null ? 1 : cluster.replicationFactor());
        if (cluster != null) {
            values.put(Options.NETWORK_CLUSTER_ADDRESS, cluster.address());
        }
        return values;
    }

    /** Formats a value. An absent value keeps its written form: empty, off or auto. */
    private static String format(Object value, String written) {
        return switch (value) {
            case Optional<?> optional ->
                    optional.map(present -> format(present, written)).orElse(written);
            case Collection<?> elements ->
                    elements.stream().map(String::valueOf).collect(Collectors.joining(","));
            case Settings.DefaultProtocol protocol -> protocol.text();
            case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT);
            default -> value.toString();
        };
    }
}
