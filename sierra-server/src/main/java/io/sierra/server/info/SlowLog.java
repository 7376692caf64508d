package io.sierra.server.info;

import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.Published;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The last slow commands, as Redis's {@code SLOWLOG}. The time runs from when a command was read
 * until its reply was ready, so an append includes the sync of the disk.
 *
 * <p>Any thread. A command that is not slow takes no lock. An entry takes some 5 KB at most, since
 * arguments are cut.
 */
public final class SlowLog {
    /** Stands for elements that are not shown, as in Redis. */
    public static final String REDACTED = "(redacted)";

    /** Most entries that can be asked for. */
    public static final int MAX_LENGTH = 10_000;

    private static final int MAX_ARGUMENTS = 32;
    private static final int MAX_ARGUMENT_BYTES = 128;

    private final Clock clock;
    private final Deque<Entry> entries = new ArrayDeque<>();
    @Published private volatile long slowerThanMicros;
    @Published private volatile int maxLength;
    private long nextId;

    /**
     * A slow command.
     *
     * @param id counts from 0 and goes on after a {@link #reset}
     * @param seconds since 1970, when it was finished
     * @param arguments with the command's name
     * @param clientAddress with port
     * @param clientName empty if it has none
     */
    public record Entry(
            long id,
            long seconds,
            long micros,
            List<byte[]> arguments,
            String clientAddress,
            String clientName) {}

    /** An empty log, see {@link #slowerThanMicros(long)} and {@link #maxLength(int)}. */
    public SlowLog(Clock clock, long slowerThanMicros, int maxLength) {
        this.clock = clock;
        slowerThanMicros(slowerThanMicros);
        maxLength(maxLength);
    }

    /** Whether a command that took this time belongs here. */
    public boolean isSlow(long nanos) {
        long micros = slowerThanMicros;
        return micros >= 0 && TimeUnit.NANOSECONDS.toMicros(nanos) >= micros;
    }

    /**
     * The part of a request that an entry shows. Callers keep only this part until the command is
     * finished, so that further arguments are not held in memory for the log.
     */
    public static Arguments shownOf(Arguments request) {
        int more = request.count() - MAX_ARGUMENTS + 1;
        return more <= 1
                ? request
                : request.cut(MAX_ARGUMENTS - 1, "... (" + more + " more arguments)");
    }

    /** Adds a command; the oldest one is removed if the log is full. */
    public synchronized void add(
            long nanos, Arguments request, String clientAddress, String clientName) {
        entries.addFirst(
                new Entry(
                        nextId++,
                        TimeUnit.MILLISECONDS.toSeconds(clock.millis()),
                        TimeUnit.NANOSECONDS.toMicros(nanos),
                        cut(shownOf(request)),
                        clientAddress,
                        clientName));
        trim();
    }

    /** At most {@code count} entries, the newest first. */
    public synchronized List<Entry> newest(long count) {
        return entries.stream().limit(count).toList();
    }

    /** How many entries there are. */
    public synchronized int length() {
        return entries.size();
    }

    /** Forgets all entries. */
    public synchronized void reset() {
        entries.clear();
    }

    /** See {@link #slowerThanMicros(long)}. */
    public long slowerThanMicros() {
        return slowerThanMicros;
    }

    /** Keeps commands that take at least this time; 0 keeps all, a negative number none. */
    public void slowerThanMicros(long micros) {
        slowerThanMicros = micros;
    }

    /** See {@link #maxLength(int)}. */
    public int maxLength() {
        return maxLength;
    }

    /** Keeps at most this number of entries, 0 to {@value #MAX_LENGTH}. */
    public synchronized void maxLength(int length) {
        maxLength = length;
        trim();
    }

    private void trim() {
        while (entries.size() > maxLength) {
            entries.removeLast();
        }
    }

    private static List<byte[]> cut(Arguments request) {
        List<byte[]> arguments = new ArrayList<>(request.count());
        for (int i = 0; i < request.count(); i++) {
            arguments.add(cut(request.bytes(i)));
        }
        return arguments;
    }

    private static byte[] cut(byte[] argument) {
        int more = argument.length - MAX_ARGUMENT_BYTES;
        if (more <= 0) {
            return argument;
        }
        byte[] note = ("... (" + more + " more bytes)").getBytes(StandardCharsets.US_ASCII);
        byte[] shown = Arrays.copyOf(argument, MAX_ARGUMENT_BYTES + note.length);
        System.arraycopy(note, 0, shown, MAX_ARGUMENT_BYTES, note.length);
        return shown;
    }
}
