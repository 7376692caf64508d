package io.sierra.server.info;

import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The most recent slow commands, as in Redis's {@code SLOWLOG}. A command is timed from when it is
 * read until its reply is ready, so an append includes the disk sync.
 *
 * <p>Thread-safe, and takes no lock for a command that is not slow. Arguments are truncated, so an
 * entry uses at most about 5 KB.
 */
public final class SlowLog {
    /** The placeholder for hidden arguments, as in Redis. */
    public static final String REDACTED = "(redacted)";

    public static final int MAX_LENGTH = 10_000;

    private static final int MAX_ARGUMENTS = 32;
    private static final int MAX_ARGUMENT_BYTES = 128;

    private static final int ENTRY_BYTES = 200;
    private static final int ARGUMENT_BYTES = 24;

    private final Clock clock;
    private final long maxBytes;
    private final Deque<Entry> entries = new ArrayDeque<>();
    @Published private volatile long slowerThanMicros;
    @Published private volatile int maxLength;
    private long nextId;
    private long heldBytes;

    /**
     * A logged command.
     *
     * @param id a sequence number that starts at 0 and is not affected by {@link #reset}
     * @param seconds the Unix time at which the command finished
     * @param arguments the command name and its arguments
     * @param clientAddress the client's host and port
     * @param clientName empty if the client has no name
     */
    public record Entry(
            long id,
            long seconds,
            long micros,
            List<byte[]> arguments,
            String clientAddress,
            String clientName) {}

    /**
     * Creates an empty log; see {@link #setSlowerThanMicros(long)} and {@link #setMaxLength(int)}.
     */
    public SlowLog(Clock clock, long slowerThanMicros, int maxLength) {
        this(clock, slowerThanMicros, maxLength, Share.SLOW_LOG.limitBytes());
    }

    SlowLog(Clock clock, long slowerThanMicros, int maxLength, long maxBytes) {
        this.maxBytes = maxBytes;
        this.clock = clock;
        setSlowerThanMicros(slowerThanMicros);
        setMaxLength(maxLength);
    }

    public boolean isSlow(long nanos) {
        long micros = slowerThanMicros;
        return micros >= 0 && TimeUnit.NANOSECONDS.toMicros(nanos) >= micros;
    }

    /**
     * Truncates a request to the arguments that an entry shows. Callers retain only the result
     * while the command runs, so that the log does not keep further arguments in memory.
     */
    public static Arguments truncateArguments(Arguments request) {
        int more = request.count() - MAX_ARGUMENTS + 1;
        return more <= 1
                ? request
                : request.truncate(MAX_ARGUMENTS - 1, "... (" + more + " more arguments)");
    }

    /** Adds a command; the oldest one is removed if the log is full. */
    public synchronized void add(
            long nanos, Arguments request, String clientAddress, String clientName) {
        entries.addFirst(
                new Entry(
                        nextId++,
                        TimeUnit.MILLISECONDS.toSeconds(clock.millis()),
                        TimeUnit.NANOSECONDS.toMicros(nanos),
                        truncate(truncateArguments(request)),
                        clientAddress,
                        clientName));
        heldBytes += bytesOf(entries.getFirst());
        trim();
    }

    public synchronized List<Entry> newest(long count) {
        return entries.stream().limit(count).toList();
    }

    public synchronized int length() {
        return entries.size();
    }

    public synchronized void reset() {
        entries.clear();
        heldBytes = 0;
    }

    public long slowerThanMicros() {
        return slowerThanMicros;
    }

    /** Sets the inclusive threshold. 0 logs every command, and a negative value logs none. */
    public void setSlowerThanMicros(long micros) {
        slowerThanMicros = micros;
    }

    public int maxLength() {
        return maxLength;
    }

    /** Sets the maximum number of entries, from 0 to {@value #MAX_LENGTH}. */
    public synchronized void setMaxLength(int length) {
        maxLength = length;
        trim();
    }

    private void trim() {
        while (entries.size() > maxLength || heldBytes > maxBytes) {
            heldBytes -= bytesOf(entries.removeLast());
        }
    }

    private static long bytesOf(Entry entry) {
        long bytes = (long) ENTRY_BYTES + entry.clientName().length();
        for (byte[] argument : entry.arguments()) {
            bytes += ARGUMENT_BYTES + argument.length;
        }
        return bytes;
    }

    private static List<byte[]> truncate(Arguments request) {
        List<byte[]> arguments = new ArrayList<>(request.count());
        for (int i = 0; i < request.count(); i++) {
            arguments.add(truncate(request.bytes(i)));
        }
        return arguments;
    }

    private static byte[] truncate(byte[] argument) {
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
