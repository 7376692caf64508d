package io.sierra.server.connection;

import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class SlowLogRecorder {
    private static final Arguments PING = Arguments.of("PING");

    private final SlowLog log;
    private final Session session;
    private final Supplier<String> address;
    private @Nullable Arguments current;

    SlowLogRecorder(SlowLog log, Session session, Supplier<String> address) {
        this.log = log;
        this.session = session;
        this.address = address;
    }

    void begin(Arguments request) {
        current = SlowLog.shownOf(request);
    }

    /** Releases the request, so that an idle connection does not retain its last command. */
    void end() {
        current = null;
    }

    @Nullable Arguments current() {
        return current;
    }

    /** Logs a finished command if it was slow. A null request is never logged. */
    void onFinished(KnownCommand command, long nanos, @Nullable Arguments request) {
        if (!log.isSlow(nanos) || request == null) {
            return;
        }
        int shown = command.shownElements(request);
        if (shown > 0) {
            boolean isWhole = shown >= request.count();
            add(nanos, isWhole ? request : request.cut(shown, SlowLog.REDACTED));
        }
    }

    /** Logs one entry for a batch of PINGs if their average duration was slow. */
    void onPings(long nanosEach) {
        if (log.isSlow(nanosEach)) {
            add(nanosEach, PING);
        }
    }

    private void add(long nanos, Arguments request) {
        log.add(nanos, request, address.get(), session.name());
    }
}
