package io.sierra.server.connection;

import io.sierra.server.info.EventLoopMetrics;
import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Times the commands of one connection, and records them in the metrics and the slow log. The end
 * of one pipelined command is the start of the next, so each command reads the clock once.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class CommandMetricsRecorder {
    private static final Arguments PING = Arguments.of("PING");

    private final EventLoopMetrics metrics;
    private final SlowLog slowLog;
    private final ClientSession session;
    private final Supplier<String> address;

    private long startNanos;
    private @Nullable Arguments request;
    private boolean hasFailed;

    CommandMetricsRecorder(
            EventLoopMetrics metrics,
            SlowLog slowLog,
            ClientSession session,
            Supplier<String> address) {
        this.metrics = metrics;
        this.slowLog = slowLog;
        this.session = session;
        this.address = address;
    }

    /** Returns the {@link System#nanoTime} at which the current command started. */
    long startNanos() {
        return startNanos;
    }

    void startAt(long nanos) {
        startNanos = nanos;
    }

    /** Returns the part of the current request that the slow log would show. */
    @Nullable Arguments request() {
        return request;
    }

    /**
     * Sets the current request. Null releases the request, which an idle client must not retain.
     */
    void setRequest(@Nullable Arguments current) {
        request = current == null ? null : SlowLog.truncateArguments(current);
    }

    void onRequest(Arguments next) {
        hasFailed = false;
        setRequest(next);
    }

    void onErrorReply() {
        hasFailed = true;
    }

    /** Records the current command, and starts timing the next. */
    void onAnswered(CommandDescriptor command) {
        startNanos = record(command, startNanos, hasFailed, request);
        hasFailed = false;
    }

    /** Records a batch of PINGs, with one slow log entry if their average duration was slow. */
    void onPings(CommandDescriptor ping, int count) {
        long end = System.nanoTime();
        long nanosEach = (end - startNanos) / count;
        metrics.onCommandFinished(ping.index(), count, nanosEach);
        if (slowLog.isSlow(nanosEach)) {
            log(nanosEach, PING);
        }
        startNanos = end;
    }

    /**
     * Records a command that ends now, and returns the current time.
     *
     * @param words the request for the slow log, or null to exclude the command from that log
     */
    long record(
            CommandDescriptor command, long sinceNanos, boolean failed, @Nullable Arguments words) {
        long end = System.nanoTime();
        long nanos = end - sinceNanos;
        metrics.onCommandFinished(command.index(), nanos, failed);
        if (slowLog.isSlow(nanos) && words != null) {
            Arguments shown = command.redactForSlowLog(words, failed);
            if (shown != null) {
                log(nanos, shown);
            }
        }
        return end;
    }

    private void log(long nanos, Arguments words) {
        slowLog.add(nanos, words, address.get(), session.name());
    }
}
