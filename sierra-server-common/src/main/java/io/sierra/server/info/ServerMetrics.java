package io.sierra.server.info;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.internal.PollerRegistry;
import io.sierra.server.internal.StateBudget;
import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** The server's connection and error counters, and the totals of its per-event-loop counters. */
public final class ServerMetrics {
    private static final int LONGEST_ERROR_CODE = 32;

    private final List<String> commandNames;
    private final List<LoopMetrics> loops;
    private final StateBudget stateBudget;
    private final PollerRegistry pollers;
    private final AtomicInteger connected = new AtomicInteger();
    private final Set<Long> blocked = ConcurrentHashMap.newKeySet();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final NamesInUse channels = new NamesInUse();
    private final NamesInUse patterns = new NamesInUse();
    @Published private volatile long commandsPerSecond;
    private long commandsAtLastTick;

    /** Creates the counters. Commands are identified by their index in the lower-case name list. */
    public ServerMetrics(List<String> commandNames, int loopCount) {
        this(commandNames, loopCount, new StateBudget(/* memoryBytes= */ 0));
    }

    /** Also takes the server's budget for state. */
    @Internal
    public ServerMetrics(List<String> commandNames, int loopCount, StateBudget stateBudget) {
        this.stateBudget = stateBudget;
        this.pollers = new PollerRegistry(stateBudget);
        this.commandNames = List.copyOf(commandNames);
        this.loops =
                Stream.generate(() -> new LoopMetrics(commandNames.size()))
                        .limit(loopCount)
                        .toList();
    }

    /** Returns the budget for state that outlives connections. */
    @Internal
    public StateBudget stateBudget() {
        return stateBudget;
    }

    /** Returns the {@code EFEED} consumers that have a name. */
    @Internal
    public PollerRegistry pollers() {
        return pollers;
    }

    public LoopMetrics loop(int index) {
        return loops.get(index);
    }

    /** Counts a new connection. Returns false if {@code limit} connections are already open. */
    public boolean tryConnect(int limit) {
        accepted.increment();
        if (connected.incrementAndGet() <= limit) {
            return true;
        }
        connected.decrementAndGet();
        refused.increment();
        return false;
    }

    /** Counts the closing of a connection that {@link #tryConnect} admitted. */
    public void onDisconnected() {
        connected.decrementAndGet();
    }

    public int connected() {
        return connected.get();
    }

    /** Records that a connection has begun or ceased to wait in a blocking read. */
    public void setBlocked(long connectionId, boolean isBlocked) {
        if (isBlocked) {
            blocked.add(connectionId);
        } else {
            blocked.remove(connectionId);
        }
    }

    public boolean isBlocked(long connectionId) {
        return blocked.contains(connectionId);
    }

    /** Returns the number of connections that wait in a blocking read. */
    public int blocked() {
        return blocked.size();
    }

    /** Counts an error reply by its code, which is the first word of the text. */
    public void onError(String text) {
        int space = text.indexOf(' ');
        String code = space < 0 ? text : text.substring(0, space);
        if (code.length() <= LONGEST_ERROR_CODE) {
            errors.computeIfAbsent(code, _ -> new LongAdder()).increment();
        }
    }

    public NamesInUse channels() {
        return channels;
    }

    public NamesInUse patterns() {
        return patterns;
    }

    /** Updates the commands per second, and expires pollers. Called by one thread every second. */
    public void onSecond() {
        long now = commands();
        commandsPerSecond = now - commandsAtLastTick;
        commandsAtLastTick = now;
        pollers.expire(System.nanoTime());
    }

    /** Resets the per-command and per-error counters, for {@code CONFIG RESETSTAT}. */
    public void reset() {
        loops.forEach(LoopMetrics::reset);
        errors.clear();
    }

    /** Returns the number of connections since startup, including rejected connections. */
    public long accepted() {
        return accepted.sum();
    }

    /** Returns the number of connections rejected because of the connection limit. */
    public long refused() {
        return refused.sum();
    }

    /** Returns the number of commands since startup, including unknown commands. */
    public long commands() {
        return loops.stream().mapToLong(LoopMetrics::commands).sum();
    }

    long commandsPerSecond() {
        return commandsPerSecond;
    }

    public long inputBytes() {
        return loops.stream().mapToLong(LoopMetrics::inputBytes).sum();
    }

    public long outputBytes() {
        return loops.stream().mapToLong(LoopMetrics::outputBytes).sum();
    }

    public long pushedEvents() {
        return loops.stream().mapToLong(LoopMetrics::pushedEvents).sum();
    }

    public long readCacheHits() {
        return loops.stream().mapToLong(LoopMetrics::readCacheHits).sum();
    }

    public long readCacheMisses() {
        return loops.stream().mapToLong(LoopMetrics::readCacheMisses).sum();
    }

    public Map<String, Long> errors() {
        Map<String, Long> counts = new TreeMap<>();
        errors.forEach((code, count) -> counts.put(code, count.sum()));
        return counts;
    }

    /** Returns the latency histogram of each executed command, by name. */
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

    /** Returns the call statistics of each command that was used, by name. */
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
