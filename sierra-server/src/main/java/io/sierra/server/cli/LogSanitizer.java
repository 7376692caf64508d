package io.sierra.server.cli;

import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.text.ControlCharacters;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Truncates log and exception messages and escapes their control characters, because both can quote
 * text from clients.
 */
final class LogSanitizer {
    private static final int MAX_LENGTH = 8192;

    private LogSanitizer() {}

    static String shorten(@Nullable String message) {
        return TextExcerpt.ofMessage(String.valueOf(message), MAX_LENGTH);
    }

    /** Returns the message as one line of bounded length. */
    static String line(@Nullable String message) {
        return ControlCharacters.escape(shorten(message));
    }

    /** Formats a stack trace in which the message of each exception is one {@link #line}. */
    static String stackTrace(IThrowableProxy exception) {
        return ThrowableProxyUtil.asString(new EscapedException(exception));
    }

    private record EscapedException(IThrowableProxy original) implements IThrowableProxy {
        @Override
        public String getMessage() {
            return line(original.getMessage());
        }

        @Override
        public @Nullable String getOverridingMessage() {
            String message = original.getOverridingMessage();
            return message == null ? null : line(message);
        }

        @Override
        public String getClassName() {
            return original.getClassName();
        }

        @Override
        public StackTraceElementProxy[] getStackTraceElementProxyArray() {
            return original.getStackTraceElementProxyArray();
        }

        @Override
        public int getCommonFrames() {
            return original.getCommonFrames();
        }

        @Override
        public @Nullable IThrowableProxy getCause() {
            IThrowableProxy cause = original.getCause();
            return cause == null ? null : new EscapedException(cause);
        }

        @Override
        public IThrowableProxy[] getSuppressed() {
            return Arrays.stream(original.getSuppressed())
                    .map(EscapedException::new)
                    .toArray(IThrowableProxy[]::new);
        }

        @Override
        public boolean isCyclic() {
            return original.isCyclic();
        }
    }
}
