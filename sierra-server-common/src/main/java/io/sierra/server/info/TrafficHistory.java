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
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/**
 * Samples the server's request rates and latencies every {@value #SECONDS} seconds, for the {@code
 * Lasthour} section of the {@code INFO} reply.
 */
public final class TrafficHistory {
    public static final int SECONDS = 10;

    private static final int MAX_VALUES = (int) TimeUnit.HOURS.toSeconds(1) / SECONDS;
    private static final double PERCENTILE = 99;
    private static final List<String> APPENDS = List.of("eappend", "emappend");
    private static final List<String> READS = List.of("eget", "escan", "epscan");

    private final ServerMetrics metrics;
    private final CommittedEventCounter events;
    private final Queue<Sample> samples = new ConcurrentLinkedQueue<>();
    private Counts before;

    /** The rates per second and the latencies of one sampling interval. */
    private record Sample(long events, long commands, long appendMicros, long readMicros) {}

    /** The cumulative counters at one sampling time. */
    private record Counts(OptionalLong events, long commands, Histogram appends, Histogram reads) {}

    TrafficHistory(ServerMetrics metrics, Node node) {
        this.metrics = metrics;
        this.events = new CommittedEventCounter(node);
        // At startup a cluster has no leaders to ask for the event count.
        this.before = count(node.cluster() == null ? events.count() : OptionalLong.empty());
    }

    private Counts count(OptionalLong eventCount) {
        Map<String, CommandMetrics.Totals> commands = metrics.commandTotals();
        return new Counts(
                eventCount,
                metrics.totalCommandCount(),
                latencies(commands, APPENDS),
                latencies(commands, READS));
    }

    private static Histogram latencies(
            Map<String, CommandMetrics.Totals> commands, List<String> names) {
        Histogram sum = CommandMetrics.newHistogram();
        for (String name : names) {
            CommandMetrics.Totals totals = commands.get(name);
            if (totals != null) {
                sum.add(totals.latencies);
            }
        }
        return sum;
    }

    /** Takes a sample. Called by one thread every {@value #SECONDS} seconds. */
    void onTick() {
        Counts now = count(events.count());
        long appended =
                before.events.isEmpty() ? 0 : now.events.orElseThrow() - before.events.getAsLong();
        samples.add(
                new Sample(
                        appended / SECONDS,
                        Math.max(0, now.commands - before.commands) / SECONDS,
                        p99Micros(before.appends, now.appends),
                        p99Micros(before.reads, now.reads)));
        if (samples.size() > MAX_VALUES) {
            samples.remove();
        }
        before = now;
    }

    /** Returns an interval's p99 latency. Ignores negative deltas after CONFIG RESETSTAT. */
    private static long p99Micros(Histogram before, Histogram now) {
        Histogram between = CommandMetrics.newHistogram();
        for (HistogramIterationValue step : now.recordedValues()) {
            long nanos = step.getValueIteratedTo();
            long added = step.getCountAtValueIteratedTo() - before.getCountAtValue(nanos);
            between.recordValueWithCount(nanos, Math.max(0, added));
        }
        return TimeUnit.NANOSECONDS.toMicros(between.getValueAtPercentile(PERCENTILE));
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
