package io.sierra.server.info;

import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** Counters of the server: connections, errors, and through its event loops commands and bytes. */
public final class ServerMetrics {
    private static final int LONGEST_ERROR_CODE = 32;

    private final List<String> commandNames;
    private final List<LoopMetrics> loops;
    private final AtomicInteger connected = new AtomicInteger();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final NamesInUse channels = new NamesInUse();
    private final NamesInUse patterns = new NamesInUse();
    @Published private volatile long commandsPerSecond;
    private long commandsAtLastTick;

    /**
     * Creates counters at zero.
     *
     * @param commandNames in lower case; a command is known by its index in this list
     */
    public ServerMetrics(List<String> commandNames, int loopCount) {
        this.commandNames = List.copyOf(commandNames);
        this.loops =
                Stream.generate(() -> new LoopMetrics(commandNames.size()))
                        .limit(loopCount)
                        .toList();
    }

    /** Counters of event loop number {@code index}. */
    public LoopMetrics loop(int index) {
        return loops.get(index);
    }

    /** Counts a new connection, unless {@code limit} are open already; returns whether it did. */
    public boolean tryConnect(int limit) {
        accepted.increment();
        if (connected.incrementAndGet() <= limit) {
            return true;
        }
        connected.decrementAndGet();
        refused.increment();
        return false;
    }

    /** Subtracts a closed connection that {@link #tryConnect} had let in. */
    public void onDisconnected() {
        connected.decrementAndGet();
    }

    /** Number of open connections. */
    public int connected() {
        return connected.get();
    }

    /** Counts an error that went to a client; its text begins with the code. */
    public void onError(String text) {
        int space = text.indexOf(' ');
        String code = space < 0 ? text : text.substring(0, space);
        if (code.length() <= LONGEST_ERROR_CODE) {
            errors.computeIfAbsent(code, _ -> new LongAdder()).increment();
        }
    }

    /** Channels that clients listen to. */
    public NamesInUse channels() {
        return channels;
    }

    /** Patterns of channels that clients listen to. */
    public NamesInUse patterns() {
        return patterns;
    }

    /** Updates the commands per second. Called by one thread every second. */
    public void onSecond() {
        long now = commands();
        commandsPerSecond = now - commandsAtLastTick;
        commandsAtLastTick = now;
    }

    /** Forgets what was counted by command and by error code: {@code CONFIG RESETSTAT}. */
    public void reset() {
        loops.forEach(LoopMetrics::reset);
        errors.clear();
    }

    /** Connections since the start, refused ones included. */
    public long accepted() {
        return accepted.sum();
    }

    /** Connections that were refused because there were too many. */
    public long refused() {
        return refused.sum();
    }

    /** Commands since the start, unknown ones included. */
    public long commands() {
        return loops.stream().mapToLong(LoopMetrics::commands).sum();
    }

    long commandsPerSecond() {
        return commandsPerSecond;
    }

    /** Bytes that clients have sent. */
    public long inputBytes() {
        return loops.stream().mapToLong(LoopMetrics::inputBytes).sum();
    }

    /** Bytes that went to clients. */
    public long outputBytes() {
        return loops.stream().mapToLong(LoopMetrics::outputBytes).sum();
    }

    /** Events that subscriptions have sent. */
    public long pushedEvents() {
        return loops.stream().mapToLong(LoopMetrics::pushedEvents).sum();
    }

    /** Counts by error code. */
    public Map<String, Long> errors() {
        Map<String, Long> counts = new TreeMap<>();
        errors.forEach((code, count) -> counts.put(code, count.sum()));
        return counts;
    }

    /** Durations of the commands that were carried out, by name. */
    public Map<String, CommandLatencies> latencies() {
        Map<String, CommandLatencies> latencies = new TreeMap<>();
        commandTotals()
                .forEach((name, totals) -> {
                    if (totals.calls > 0) {
                        latencies.put(
                                name,
                                new CommandLatencies(
                                        totals.calls,
                                        LatencyHistogram.upToMicros(totals.latencies)));
                    }
                });
        return latencies;
    }

    /** Outcomes of the commands that were used, by name. */
    public Map<String, CommandCounts> commandCounts() {
        Map<String, CommandCounts> counts = new TreeMap<>();
        commandTotals()
                .forEach((name, totals) ->
                        counts.put(
                                name,
                                new CommandCounts(
                                        LatencyHistogram.durations(totals.latencies, totals.nanos),
                                        totals.failed,
                                        totals.rejected)));
        return counts;
    }

    /** Counts of the commands that were used, by name. */
    Map<String, CommandMetrics.Totals> commandTotals() {
        Map<String, CommandMetrics.Totals> used = new TreeMap<>();
        for (int command = 0; command < commandNames.size(); command++) {
            CommandMetrics.Totals totals = new CommandMetrics.Totals();
            for (LoopMetrics loop : loops) {
                loop.addTo(command, totals);
            }
            if (!totals.isEmpty()) {
                used.put(commandNames.get(command), totals);
            }
        }
        return used;
    }
}
