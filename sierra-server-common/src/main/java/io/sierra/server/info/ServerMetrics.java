package io.sierra.server.info;

import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.concurrent.Published;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** The server's connection and error counters, and the totals of its per-event-loop counters. */
public final class ServerMetrics {
    private static final int LONGEST_ERROR_CODE = 32;

    private final List<String> commandNames;
    private final List<EventLoopMetrics> loops;
    private final StateMemoryBudget stateBudget;
    private final IntSupplier subscriptions;
    private final AtomicInteger connected = new AtomicInteger();
    private final Set<Long> blocked = ConcurrentHashMap.newKeySet();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder rejectedConnections = new LongAdder();
    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final ChannelSubscriberCounts channels = new ChannelSubscriberCounts();
    private final ChannelSubscriberCounts patterns = new ChannelSubscriberCounts();
    @Published private volatile long commandsPerSecond;
    private long commandsAtLastTick;

    /** Creates the counters. Commands are identified by their index in the lower-case name list. */
    public ServerMetrics(
            List<String> commandNames,
            int loopCount,
            StateMemoryBudget stateBudget,
            IntSupplier subscriptions) {
        this.subscriptions = subscriptions;
        this.stateBudget = stateBudget;
        this.commandNames = List.copyOf(commandNames);
        this.loops =
                Stream.generate(() -> new EventLoopMetrics(commandNames.size()))
                        .limit(loopCount)
                        .toList();
    }

    /** Returns the budget for state that outlives connections. */
    public StateMemoryBudget stateBudget() {
        return stateBudget;
    }

    public int subscriptionCount() {
        return subscriptions.getAsInt();
    }

    public EventLoopMetrics eventLoopMetrics(int index) {
        return loops.get(index);
    }

    /** Counts a new connection. Returns false if {@code limit} connections are already open. */
    public boolean tryAdmitConnection(int limit) {
        accepted.increment();
        if (connected.incrementAndGet() <= limit) {
            return true;
        }
        connected.decrementAndGet();
        rejectedConnections.increment();
        return false;
    }

    /** Counts the closing of a connection that {@link #tryAdmitConnection} admitted. */
    public void onDisconnected() {
        connected.decrementAndGet();
    }

    public int openConnectionCount() {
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
    public int blockedClientCount() {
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

    public ChannelSubscriberCounts channelSubscribers() {
        return channels;
    }

    public ChannelSubscriberCounts patternSubscribers() {
        return patterns;
    }

    /** Updates the commands per second. Called by one thread every second. */
    public void onTick() {
        long now = totalCommandCount();
        commandsPerSecond = now - commandsAtLastTick;
        commandsAtLastTick = now;
    }

    /** Resets the per-command and per-error counters, for {@code CONFIG RESETSTAT}. */
    public void reset() {
        loops.forEach(EventLoopMetrics::reset);
        errors.clear();
    }

    /** Returns the number of connections since startup, including rejected connections. */
    public long totalConnectionCount() {
        return accepted.sum();
    }

    /** Returns the number of connections rejected because of the connection limit. */
    public long rejectedConnectionCount() {
        return rejectedConnections.sum();
    }

    /** Returns the number of commands since startup, including unknown commands. */
    public long totalCommandCount() {
        return loops.stream().mapToLong(EventLoopMetrics::commands).sum();
    }

    long commandsPerSecond() {
        return commandsPerSecond;
    }

    public long inputBytes() {
        return loops.stream().mapToLong(EventLoopMetrics::inputBytes).sum();
    }

    public long outputBytes() {
        return loops.stream().mapToLong(EventLoopMetrics::outputBytes).sum();
    }

    public long pushedEvents() {
        return loops.stream().mapToLong(EventLoopMetrics::pushedEvents).sum();
    }

    public long readCacheHits() {
        return loops.stream().mapToLong(EventLoopMetrics::readCacheHits).sum();
    }

    public long readCacheMisses() {
        return loops.stream().mapToLong(EventLoopMetrics::readCacheMisses).sum();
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
                                new CommandLatencies(totals.calls, upToMicros(totals.latencies)));
                    }
                });
        return latencies;
    }

    /** Returns the cumulative number of calls for each power-of-two bound in microseconds. */
    private static SequencedMap<Long, Long> upToMicros(Histogram latencies) {
        SequencedMap<Long, Long> upTo = new LinkedHashMap<>();
        long micros = 1;
        for (HistogramIterationValue step : latencies.recordedValues()) {
            while (TimeUnit.MICROSECONDS.toNanos(micros) < step.getValueIteratedTo()) {
                micros *= 2;
            }
            upTo.put(micros, step.getTotalCountToThisValue());
        }
        return upTo;
    }

    /** Returns the call statistics of each command that was used, by name. */
    public Map<String, CommandCallStatistics> commandCounts() {
        Map<String, CommandCallStatistics> counts = new TreeMap<>();
        commandTotals()
                .forEach((name, totals) ->
                        counts.put(
                                name,
                                new CommandCallStatistics(
                                        totals.latencies,
                                        totals.nanos,
                                        totals.failed,
                                        totals.rejected)));
        return counts;
    }

    Map<String, CommandMetrics.Totals> commandTotals() {
        Map<String, CommandMetrics.Totals> used = new TreeMap<>();
        for (int command = 0; command < commandNames.size(); command++) {
            String name = commandNames.get(command);
            for (EventLoopMetrics loop : loops) {
                CommandMetrics metrics = loop.find(command);
                if (metrics != null) {
                    metrics.addTo(used.computeIfAbsent(name, _ -> new CommandMetrics.Totals()));
                }
            }
        }
        return used;
    }
}
