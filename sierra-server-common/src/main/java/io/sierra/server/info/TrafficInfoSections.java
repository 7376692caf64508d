package io.sierra.server.info;

import java.util.Locale;
import org.HdrHistogram.Histogram;

/** Writes the INFO sections Clients, Stats, Commandstats, Latencystats and Errorstats. */
record TrafficInfoSections(ServerFacts facts, ServerMetrics metrics) {
    private static final double NANOS_PER_MICRO = 1000.0;

    void clients(InfoWriter out) {
        out.field("connected_clients", metrics.openConnectionCount());
        out.field("maxclients", facts.maxConnections());
        out.field("blocked_clients", metrics.blockedClientCount());
        out.field("subscriptions", metrics.subscriptionCount());
    }

    void memory(InfoWriter out) {
        out.field("state_memory", metrics.stateBudget().usedBytes());
        out.field("state_memory_limit", metrics.stateBudget().limitBytes());
    }

    void stats(InfoWriter out) {
        out.field("total_connections_received", metrics.totalConnectionCount());
        out.field("total_commands_processed", metrics.totalCommandCount());
        out.field("instantaneous_ops_per_sec", metrics.commandsPerSecond());
        out.field("total_net_input_bytes", metrics.inputBytes());
        out.field("total_net_output_bytes", metrics.outputBytes());
        out.field("rejected_connections", metrics.rejectedConnectionCount());
        out.field("expired_keys", 0);
        out.field("evicted_keys", 0);
        out.field("keyspace_hits", 0);
        out.field("keyspace_misses", 0);
        out.field("read_cache_hits", metrics.readCacheHits());
        out.field("read_cache_misses", metrics.readCacheMisses());
        out.field("pubsub_channels", metrics.channelSubscribers().channelCount());
        out.field("pubsub_patterns", metrics.patternSubscribers().channelCount());
        out.field(
                "total_error_replies",
                metrics.errors().values().stream().mapToLong(Long::longValue).sum());
    }

    void commandStats(InfoWriter out) {
        metrics.commandTotals()
                .forEach((name, totals) -> out.field("cmdstat_" + name, statistics(totals)));
    }

    void latencyStats(InfoWriter out) {
        metrics.commandTotals()
                .forEach((name, totals) ->
                        out.field(
                                "latency_percentiles_usec_" + name, percentiles(totals.latencies)));
    }

    void errorStats(InfoWriter out) {
        metrics.errors().forEach((code, count) -> out.field("errorstat_" + code, "count=" + count));
    }

    private static String statistics(CommandMetrics.Totals totals) {
        double micros = totals.nanos / NANOS_PER_MICRO;
        return String.format(
                Locale.ROOT,
                "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
                totals.calls,
                (long) micros,
                totals.calls == 0 ? 0.0 : micros / totals.calls,
                totals.rejected,
                totals.failed);
    }

    private static String percentiles(Histogram latencies) {
        return String.format(
                Locale.ROOT,
                "p50=%.3f,p99=%.3f,p99.9=%.3f",
                latencies.getValueAtPercentile(50) / NANOS_PER_MICRO,
                latencies.getValueAtPercentile(99) / NANOS_PER_MICRO,
                latencies.getValueAtPercentile(99.9) / NANOS_PER_MICRO);
    }
}
