package io.sierra.tools;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A one-line progress bar for the command-line tools. By default, it prints nothing without a
 * terminal, because cron mails all output.
 */
public final class ProgressBar {
    private static final long REDRAW_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final String CLEARED_LINE = "\r\033[K";
    private static final int BAR_WIDTH = 30;

    public enum Unit {
        EVENTS,
        BYTES;

        String text(long count, double seconds) {
            return switch (this) {
                case EVENTS -> "%,d events, %,.0f/s".formatted(count, count / seconds);
                case BYTES -> "%,.1f MB, %,.1f MB/s".formatted(count / 1e6, count / 1e6 / seconds);
            };
        }
    }

    private final PrintWriter out;
    private final Unit unit;
    private final BooleanSupplier isTerminal;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private long lastRedrawNanos;
    private boolean isDrawn;
    private boolean logsLines;
    private long lastLineNanos;

    /** Creates a progress bar; {@code isTerminal} is evaluated only when a redraw is due. */
    public ProgressBar(
            PrintWriter out, Unit unit, BooleanSupplier isTerminal, LongSupplier nanoClock) {
        this.out = out;
        this.unit = unit;
        this.isTerminal = isTerminal;
        this.nanoClock = nanoClock;
        this.startNanos = nanoClock.getAsLong();
        this.lastRedrawNanos = startNanos;
    }

    /** Creates a progress bar that is drawn if standard error is a terminal. */
    public static ProgressBar on(PrintWriter err, Unit unit) {
        return new ProgressBar(err, unit, Terminal::isStandardError, System::nanoTime);
    }

    /**
     * Creates a progress bar for a command that prints continuously. The bar is hidden if standard
     * output is a terminal too, since the output itself then shows the progress.
     */
    public static ProgressBar besideOutput(PrintWriter err, Unit unit) {
        return new ProgressBar(
                err,
                unit,
                () -> Terminal.isStandardError() && !Terminal.isStandardOutput(),
                System::nanoTime);
    }

    /** Prints a line every ten seconds if there is no terminal, as in the log of a container. */
    public ProgressBar withLogLines() {
        logsLines = true;
        lastLineNanos = startNanos;
        return this;
    }

    /** Redraws the bar at most every 200 ms; {@code fraction} is 0 to 1, or NaN if unknown. */
    public void update(long count, double fraction) {
        long now = nanoClock.getAsLong();
        if (now - lastRedrawNanos >= REDRAW_INTERVAL_NANOS) {
            lastRedrawNanos = now;
            if (isTerminal.getAsBoolean()) {
                draw(count, fraction);
            } else if (logsLines && now - lastLineNanos >= LOG_INTERVAL_NANOS) {
                lastLineNanos = now;
                out.println(text(count, fraction));
                out.flush();
            }
        }
    }

    /** Removes the progress line, so that other lines can be printed. */
    public void clear() {
        if (isDrawn) {
            isDrawn = false;
            out.print(CLEARED_LINE);
            out.flush();
        }
    }

    /** Replaces the progress bar with {@code text}; prints nothing if no bar is shown. */
    public void end(String text) {
        if (isDrawn) {
            clear();
            out.println(text);
            out.flush();
        }
    }

    /** Returns the elapsed seconds, always more than zero. */
    public double seconds() {
        return Math.max(1, nanoClock.getAsLong() - startNanos) / 1e9;
    }

    private void draw(long count, double fraction) {
        isDrawn = true;
        String bar = Double.isNaN(fraction) ? "" : "[" + bar(fraction) + "] ";
        out.print(CLEARED_LINE + bar + text(count, fraction));
        out.flush();
    }

    private String text(long count, double fraction) {
        String text = unit.text(count, seconds());
        return Double.isNaN(fraction)
                ? text
                : "%s, %.0f %%, %s left".formatted(text, fraction * 100, timeLeft(fraction));
    }

    private static String bar(double fraction) {
        int done = (int) Math.round(Math.clamp(fraction, 0, 1) * BAR_WIDTH);
        return "#".repeat(done) + ".".repeat(BAR_WIDTH - done);
    }

    private String timeLeft(double fraction) {
        if (fraction <= 0) {
            return "?";
        }
        Duration left = Duration.ofSeconds((long) (seconds() * (1 - fraction) / fraction));
        return String.format(
                Locale.ROOT,
                "%d:%02d:%02d",
                left.toHours(),
                left.toMinutesPart(),
                left.toSecondsPart());
    }
}
