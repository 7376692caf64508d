package io.sierra.cluster.transport;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.jgroups.logging.LogFactory;
import org.jgroups.logging.Slf4jLogImpl;

/**
 * Reduces JGroups' logging for operators: info messages and stack traces go to debug level, and a
 * repeated warning appears at most once a minute.
 */
final class JGroupsLogAdapter extends Slf4jLogImpl {
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Harmless warnings about connections closed by the peer, or machines without a network. */
    private static final Set<String> HARMLESS =
            Set.of(
                    "JGRP000026: unable to find an address other than loopback for IP version %s",
                    "%s: failed handling message: %s",
                    "%s: failed sending graceful close to %s: %s");

    /** Limit on remembered warnings, since preformatted messages are all distinct. */
    private static final int MAX_WARNINGS = 1_000;

    /** By format string: when the warning was last logged. */
    private final Map<String, Long> lastLogged = new ConcurrentHashMap<>();

    private JGroupsLogAdapter(String name) {
        super(name);
    }

    /** Installs this adapter for all JGroups objects created from now on. */
    static void install() {
        LogFactory.setCustomLogFactory(
                new CustomLogFactory() {
                    @Override
                    public Log getLog(Class<?> type) {
                        return new JGroupsLogAdapter(type.getName());
                    }

                    @Override
                    public Log getLog(String category) {
                        return new JGroupsLogAdapter(category);
                    }
                });
    }

    @Override
    public boolean isInfoEnabled() {
        return isDebugEnabled();
    }

    @Override
    public void info(String message) {
        debug(message);
    }

    @Override
    public void info(String format, Object... arguments) {
        debug(format, arguments);
    }

    @Override
    public void warn(String message) {
        if (shouldLog(message)) {
            super.warn(message);
        } else {
            debug(message);
        }
    }

    @Override
    public void warn(String format, Object... arguments) {
        if (shouldLog(format)) {
            super.warn(format, arguments);
        } else {
            debug(format, arguments);
        }
    }

    @Override
    public void warn(String message, Throwable problem) {
        warn(message + ": " + problem);
        debug(message, problem);
    }

    @Override
    public void error(String message) {
        if (shouldLog(message)) {
            super.error(message);
        } else {
            debug(message);
        }
    }

    @Override
    public void error(String format, Object... arguments) {
        if (shouldLog(format)) {
            super.error(format, arguments);
        } else {
            debug(format, arguments);
        }
    }

    @Override
    public void error(String message, Throwable problem) {
        if (!(problem instanceof IOException)) { // broken connections are routine and get reopened
            error(message + ": " + problem);
        }
        debug(message, problem);
    }

    private boolean shouldLog(String format) {
        long now = System.nanoTime();
        Long last = lastLogged.get(format);
        boolean isDue = !HARMLESS.contains(format) && (last == null || now - last > REPEAT_NANOS);
        if (isDue) {
            if (lastLogged.size() >= MAX_WARNINGS) {
                lastLogged.clear();
            }
            lastLogged.put(format, now);
        }
        return isDue;
    }
}
