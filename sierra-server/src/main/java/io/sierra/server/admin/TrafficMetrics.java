package io.sierra.server.admin;

import io.sierra.server.connection.ClientListenerStatus;
import io.sierra.server.info.CommandCallStatistics;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.tls.TlsContext;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Exports the metrics of client connections and commands. */
final class TrafficMetrics {
    private TrafficMetrics() {}

    static void addTo(MetricFamilyBuilder out, ClientListenerStatus frontEnd) {
        ServerMetrics metrics = frontEnd.metrics();
        out.info(
                "build",
                "Always 1. The version label holds the server version.",
                "version",
                ServerFacts.productVersion());
        connections(out, frontEnd, metrics);
        commands(out, metrics);
        subscriptions(out, metrics);
    }

    private static void connections(
            MetricFamilyBuilder out, ClientListenerStatus frontEnd, ServerMetrics metrics) {
        out.gauge(
                "connections", "Number of open client connections.", metrics.openConnectionCount());
        out.gauge(
                "connections_limit",
                "Maximum number of concurrent client connections (limits.max_connections).",
                frontEnd.maxConnections());
        out.counter(
                "connections_accepted",
                "Number of incoming client connections, including rejected connections.",
                metrics.totalConnectionCount());
        out.counter(
                "connections_refused",
                "Number of connections that were rejected because the connection limit was"
                        + " reached.",
                metrics.rejectedConnectionCount());
        out.counter("received_bytes", "Bytes received from clients.", metrics.inputBytes());
        out.counter("sent_bytes", "Bytes sent to clients.", metrics.outputBytes());
        out.gauge(
                "client_memory_bytes",
                "Memory used by incomplete requests, unread replies, appends in flight and"
                        + " server state.",
                frontEnd.heldBytes());
        out.gauge(
                "client_memory_limit_bytes",
                "Limit on client memory, near which the server pauses or rejects clients"
                        + " (limits.memory_bytes).",
                frontEnd.memoryBytes());
        out.gauge(
                "state_memory_bytes",
                "Estimated memory used by server state that outlives connections, such as consumer"
                        + " groups.",
                metrics.stateBudget().usedBytes());
        out.gauge(
                "state_memory_limit_bytes",
                "Limit on the memory for server state: half of limits.memory_bytes.",
                metrics.stateBudget().limitBytes());
        TlsContext tls = frontEnd.tls();
        if (tls != null) {
            out.gauge(
                    "tls_certificate_end_timestamp_seconds",
                    "Unix time at which the TLS certificate in use expires. Present only if TLS is"
                            + " enabled.",
                    tls.certificateExpiry().getEpochSecond());
            out.gauge(
                    "tls_certificate_current",
                    "1 if the server uses the certificate that is on disk, 0 if the files on disk"
                            + " are invalid.",
                    tls.isUpToDate() ? 1 : 0);
        }
        out.gauge(
                "reads_queued",
                "Number of reads that are waiting for a reader thread.",
                frontEnd.queuedReads());
    }

    private static void commands(MetricFamilyBuilder out, ServerMetrics metrics) {
        Map<String, CommandCallStatistics> counts = metrics.commandCounts();
        out.counter(
                "commands",
                "Number of commands received, including unknown commands.",
                metrics.totalCommandCount());
        out.durations(
                "command_duration_seconds",
                "Command latency from reading the command until its reply is ready, including disk"
                        + " syncs.",
                "command",
                counts);
        out.counters(
                "command_failures",
                "Number of commands that ran and returned an error.",
                "command",
                each(counts, CommandCallStatistics::failed));
        out.counters(
                "command_rejections",
                "Number of commands that were rejected before execution, for example because they"
                        + " were malformed.",
                "command",
                each(counts, CommandCallStatistics::rejected));
        out.counters(
                "error_replies",
                "Number of error replies, by error code.",
                "code",
                metrics.errors());
        out.counter(
                "read_cache_hits",
                "Number of reads that were answered from the read cache.",
                metrics.readCacheHits());
        out.counter(
                "read_cache_misses",
                "Number of reads of a kind that the read cache serves, which a reader thread"
                        + " answered instead.",
                metrics.readCacheMisses());
    }

    private static void subscriptions(MetricFamilyBuilder out, ServerMetrics metrics) {
        out.gauge("subscriptions", "Number of active subscriptions.", metrics.subscriptionCount());
        out.gauge(
                "polls_waiting",
                "Number of connections that are blocked in EREAD, EPREAD, EFEED, XREAD or"
                        + " XREADGROUP.",
                metrics.blockedClientCount());
        out.counter(
                "pushed_events",
                "Number of events pushed to subscriptions.",
                metrics.pushedEvents());
    }

    private static <T> Map<String, T> each(
            Map<String, CommandCallStatistics> counts, Function<CommandCallStatistics, T> value) {
        Map<String, T> values = new TreeMap<>();
        counts.forEach((command, count) -> values.put(command, value.apply(count)));
        return values;
    }
}
