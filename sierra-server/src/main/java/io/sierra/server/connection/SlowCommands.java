package io.sierra.server.connection;

import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Puts the slow commands of one connection into the log. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class SlowCommands {
    private static final Arguments PING = Arguments.of("PING");

    private final SlowLog log;
    private final Session session;
    private final Supplier<String> address;
    private @Nullable Arguments current;

    SlowCommands(SlowLog log, Session session, Supplier<String> address) {
        this.log = log;
        this.session = session;
        this.address = address;
    }

    /** Begins a command. */
    void begin(Arguments request) {
        current = SlowLog.shownOf(request);
    }

    /** Ends the command, since an idle connection must not hold its last one. */
    void end() {
        current = null;
    }

    /** The command that is being carried out. */
    @Nullable Arguments current() {
        return current;
    }

    /**
     * Logs a finished command if it was slow.
     *
     * @param request null if it does not matter how long it took
     */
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

    /** Logs PINGs that were answered together, in this time each, if that was slow. */
    void onPings(long nanosEach) {
        if (log.isSlow(nanosEach)) {
            add(nanosEach, PING);
        }
    }

    private void add(long nanos, Arguments request) {
        log.add(nanos, request, address.get(), session.name());
    }
}
