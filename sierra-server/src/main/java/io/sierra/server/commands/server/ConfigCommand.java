package io.sierra.server.commands.server;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.GlobArgumentParser;
import io.sierra.server.connection.ConnectionServices;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * {@code CONFIG GET|SET|RESETSTAT}. GET returns the server's settings, and the few Redis settings
 * that libraries and tools query. SET changes only the slow log's settings, until the next restart.
 */
final class ConfigCommand extends EventLoopCommand {
    private static final String SLOWER_THAN = "slowlog-log-slower-than";
    private static final String MAX_LENGTH = "slowlog-max-len";
    private static final Map<String, String> REDIS_NAMES =
            Map.of("slowlog.slower_than_us", SLOWER_THAN, "slowlog.max_length", MAX_LENGTH);
    private static final long MAX_MICROS = TimeUnit.DAYS.toMicros(1);

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        switch (request.upperCaseText(1)) {
            case "GET" -> get(request, client);
            case "SET" -> set(request, client);
            case "RESETSTAT" -> {
                client.connectionServices().metrics().reset();
                client.replyOk();
            }
            default -> throw unknownSubcommand(request);
        }
    }

    private static void get(Arguments request, CommandDispatcher client) {
        Map<String, String> found = new LinkedHashMap<>();
        long length = 0;
        for (int i = 2; i < request.count(); i++) {
            String text = request.text(i);
            length += Math.max(1, text.length());
            GlobArgumentParser.checkTotalLength(length);
            GlobPattern pattern = GlobPattern.of(text.toLowerCase(Locale.ROOT));
            settings(client)
                    .forEach((name, value) -> {
                        if (pattern.matches(name)) {
                            found.put(name, value);
                        }
                    });
        }
        RespWriter out = client.replyWriter();
        out.writeMapHeader(found.size());
        found.forEach(out::writeField);
    }

    /** Applies all settings in the request, or none if any is invalid. */
    private static void set(Arguments request, CommandDispatcher client) {
        Map<String, Long> values = new LinkedHashMap<>();
        for (int i = 2; i < request.count(); i += 2) {
            String key = request.text(i).toLowerCase(Locale.ROOT);
            String name = REDIS_NAMES.getOrDefault(key, key);
            String value = i + 1 < request.count() ? request.text(i + 1) : "";
            if (client.commands().settings().byKey().containsKey(name)) {
                throw new CommandRejectedException(
                        "ERR CONFIG SET failed (possibly related to argument '%s') - can't set immutable config: change the configuration and restart the server"
                                .formatted(request.text(i)));
            }
            CommandRejectedException.throwIfPresent(
                    problemWith(name, value, TextExcerpt.of(request.bytes(i))));
            values.put(name, Long.parseLong(value));
        }
        values.forEach((name, value) -> set(name, value, client.connectionServices().slowLog()));
        client.replyOk();
    }

    private static @Nullable String problemWith(String name, String value, String asWritten) {
        long min = name.equals(SLOWER_THAN) ? -1 : 0;
        long max = name.equals(SLOWER_THAN) ? MAX_MICROS : SlowLog.MAX_LENGTH;
        if (!isSetting(name) || value.isEmpty()) {
            return "ERR Unknown option or number of arguments for CONFIG SET - '" + asWritten + "'";
        }
        boolean fits =
                value.matches("-?\\d{1,18}")
                        && Long.parseLong(value) >= min
                        && Long.parseLong(value) <= max;
        return fits
                ? null
                : "ERR CONFIG SET failed (possibly related to argument '%s') - argument must be between %d and %d inclusive"
                        .formatted(asWritten, min, max);
    }

    private static boolean isSetting(String name) {
        return name.equalsIgnoreCase(SLOWER_THAN) || name.equalsIgnoreCase(MAX_LENGTH);
    }

    private static void set(String name, long value, SlowLog log) {
        if (name.equals(SLOWER_THAN)) {
            log.setSlowerThanMicros(value);
        } else {
            log.setMaxLength((int) value);
        }
    }

    private static Map<String, String> settings(CommandDispatcher client) {
        ConnectionServices frontEnd = client.connectionServices();
        FrontEndOptions options = frontEnd.options();
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("databases", "1");
        settings.put("maxclients", Integer.toString(options.listener().maxConnections()));
        settings.put("timeout", "0");
        settings.put("tcp-keepalive", Integer.toString(options.listener().keepaliveSeconds()));
        settings.put("save", "");
        settings.put("appendonly", "yes");
        settings.put("maxmemory", "0");
        settings.put("slave-read-only", "yes");
        settings.put("replica-read-only", "yes");
        settings.put("port", Integer.toString(client.commands().facts().tcpPort().getAsInt()));
        settings.put(
                "proto-max-bulk-len",
                Integer.toString(options.requests().respLimits().maxBulkBytes()));
        settings.put(SLOWER_THAN, Long.toString(frontEnd.slowLog().slowerThanMicros()));
        settings.put(MAX_LENGTH, Integer.toString(frontEnd.slowLog().maxLength()));
        settings.putAll(client.commands().settings().byKey());
        REDIS_NAMES.forEach((key, redisName) -> settings.replace(key, settings.get(redisName)));
        return settings;
    }
}
