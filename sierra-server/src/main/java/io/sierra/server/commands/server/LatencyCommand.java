package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.info.CommandLatencies;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** {@code LATENCY HISTOGRAM}. Other subcommands act as if Redis's latency monitor were disabled. */
final class LatencyCommand extends EventLoopCommand {
    private static final String NO_MONITOR =
            "ERR the latency monitor is not supported: use SLOWLOG GET for slow commands, and"
                    + " LATENCY HISTOGRAM or INFO latencystats for the latency of all commands";

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        switch (request.upperCaseText(1)) {
            case "HISTOGRAM" -> histogram(request, client);
            case "LATEST", "HISTORY" -> client.replyWriter().writeArrayHeader(0);
            case "RESET" -> client.replyWriter().writeInteger(0);
            case "DOCTOR", "GRAPH" -> throw new CommandRejectedException(NO_MONITOR);
            default -> throw unknownSubcommand(request);
        }
    }

    /** {@code HISTOGRAM [command …]}: latencies of the named commands, or of all used commands. */
    private static void histogram(Arguments request, CommandDispatcher client) {
        Map<String, CommandLatencies> wanted =
                new TreeMap<>(client.connectionServices().metrics().latencies());
        if (request.count() > 2) {
            Set<String> names = new HashSet<>();
            for (int i = 2; i < request.count(); i++) {
                names.add(request.text(i).toLowerCase(Locale.ROOT));
            }
            wanted.keySet().retainAll(names);
        }
        RespWriter out = client.replyWriter();
        out.writeMapHeader(wanted.size());
        wanted.forEach((name, latencies) -> {
            out.writeBulkString(name);
            out.writeMapHeader(2);
            out.writeField("calls", latencies.calls());
            out.writeBulkString("histogram_usec");
            out.writeMapHeader(latencies.upToMicros().size());
            latencies
                    .upToMicros()
                    .forEach((micros, count) -> {
                        out.writeInteger(micros);
                        out.writeInteger(count);
                    });
        });
    }
}
