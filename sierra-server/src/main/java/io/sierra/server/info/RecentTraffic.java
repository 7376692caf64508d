package io.sierra.server.info;

import io.sierra.cluster.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Section {@code Lasthour}: rates and times of the last hour, a value for every {@value #SECONDS}
 * seconds, so that past load can still be seen.
 */
public final class RecentTraffic {
    /** Time between two values. */
    public static final int SECONDS = 10;

    private static final int MAX_VALUES = (int) TimeUnit.HOURS.toSeconds(1) / SECONDS;
    private static final double SLOWEST_LEFT_OUT = 0.99;
    private static final List<String> APPENDS = List.of("eappend", "emappend");
    private static final List<String> READS = List.of("eget", "escan", "epscan");

    private final ServerMetrics metrics;
    private final EventCounter events;
    private final Queue<Sample> samples = new ConcurrentLinkedQueue<>();
    private Counts before;

    /** Rates per second and latencies between two ticks. */
    private record Sample(long events, long commands, long appendMicros, long readMicros) {}

    /** Totals at a tick. */
    private record Counts(OptionalLong events, long commands, long[] appends, long[] reads) {}

    RecentTraffic(ServerMetrics metrics, Node node) {
        this.metrics = metrics;
        this.events = new EventCounter(node);
        // A cluster has no leaders yet that could be asked.
        this.before = count(node.seesLatest() ? events.count() : OptionalLong.empty());
    }

    private Counts count(OptionalLong eventCount) {
        Map<String, CommandMetrics.Totals> commands = metrics.commandTotals();
        return new Counts(
                eventCount,
                metrics.commands(),
                latencies(commands, APPENDS),
                latencies(commands, READS));
    }

    private static long[] latencies(
            Map<String, CommandMetrics.Totals> commands, List<String> names) {
        long[] sum = LatencyHistogram.newTotals();
        for (String name : names) {
            CommandMetrics.Totals totals = commands.get(name);
            for (int i = 0; totals != null && i < sum.length; i++) {
                sum[i] += totals.latencies[i];
            }
        }
        return sum;
    }

    /** Adds a value. Called by one thread every {@value #SECONDS} seconds. */
    void onTick() {
        Counts now = count(events.count());
        long appended =
                before.events.isEmpty() ? 0 : now.events.orElseThrow() - before.events.getAsLong();
        samples.add(
                new Sample(
                        appended / SECONDS,
                        Math.max(0, now.commands - before.commands) / SECONDS,
                        slowestMicros(before.appends, now.appends),
                        slowestMicros(before.reads, now.reads)));
        if (samples.size() > MAX_VALUES) {
            samples.remove();
        }
        before = now;
    }

    /** Longest time of all but the slowest calls. CONFIG RESETSTAT makes differences negative. */
    private static long slowestMicros(long[] before, long[] now) {
        long[] between = LatencyHistogram.newTotals();
        for (int i = 0; i < between.length; i++) {
            between[i] = Math.max(0, now[i] - before[i]);
        }
        return TimeUnit.NANOSECONDS.toMicros(
                LatencyHistogram.percentileNanos(between, SLOWEST_LEFT_OUT));
    }

    void lastHour(InfoWriter out) {
        List<Sample> all = new ArrayList<>(samples);
        out.field("lasthour_seconds_per_value", SECONDS);
        out.field("lasthour_events_per_second", values(all, Sample::events));
        out.field("lasthour_commands_per_second", values(all, Sample::commands));
        out.field("lasthour_append_p99_usec", values(all, Sample::appendMicros));
        out.field("lasthour_read_p99_usec", values(all, Sample::readMicros));
    }

    private static String values(List<Sample> samples, ToLongFunction<Sample> value) {
        return samples.stream()
                .map(sample -> Long.toString(value.applyAsLong(sample)))
                .collect(Collectors.joining(","));
    }
}
