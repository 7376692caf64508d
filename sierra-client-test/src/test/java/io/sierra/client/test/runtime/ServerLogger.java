package io.sierra.client.test.runtime;

import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** Passes a server's warnings to {@link SimulatedProcess#log}. An error fails the run. */
final class ServerLogger extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1L;

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object[] arguments,
            @Nullable Throwable cause) {
        String message = MessageFormatter.basicArrayFormat(pattern, arguments);
        var log = Scheduler.process().log;
        if (level == Level.ERROR) {
            Scheduler.fail(new AssertionError(message, cause));
        } else if (log != null) {
            log.accept(System.Logger.Level.WARNING, message);
        }
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return ServerLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return false;
    }

    @Override
    public boolean isWarnEnabled() {
        return true;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }
}
