package io.sierra.server.cli;

import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limit of the system for this process's open files, which include connections.
 *
 * <p>A server without free files cannot begin a segment or load a class. It therefore refuses to
 * start with too few, and limits its connections to leave enough.
 *
 * @param files the limit; {@link Long#MAX_VALUE} if it is not known
 */
record OpenFileLimit(long files) {
    /** Files of the program itself: its libraries, its logs, those of the JVM. */
    private static final int PROGRAM = 112;

    /** Files of a bucket: a segment and its allocator, and the same again during a roll-over. */
    private static final int OF_BUCKET = 4;

    /** Files of an event loop, which wait for sockets, timers and other threads. */
    private static final int OF_EVENT_LOOP = 3;

    private static final int FEWEST_CONNECTIONS = 16;
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final String LINE = "Max open files";

    /** The limit of this process, if the system reports it. */
    static OpenFileLimit ofThisProcess() {
        try {
            return Files.isReadable(LIMITS)
                    ? of(Files.readAllLines(LIMITS))
                    : new OpenFileLimit(Long.MAX_VALUE);
        } catch (IOException _) {
            return new OpenFileLimit(Long.MAX_VALUE);
        }
    }

    /** Reads the limit from the lines of Linux's {@code /proc/self/limits}. */
    static OpenFileLimit of(List<String> lines) {
        for (String line : lines) {
            if (line.startsWith(LINE)) {
                String soft = line.substring(LINE.length()).strip().split(" +", 2)[0];
                return new OpenFileLimit(
                        soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft));
            }
        }
        return new OpenFileLimit(Long.MAX_VALUE);
    }

    /** Reason why the program cannot even be loaded; null if it can. */
    @Nullable String problem() {
        return files < PROGRAM ? tooFew(PROGRAM) : null;
    }

    /**
     * Number of connections that the limit allows.
     *
     * @param wanted most connections, as configured
     * @return this number, or fewer if more would not leave enough files
     * @throws CommandFailedException if there are too few files to serve at all
     */
    int connections(int wanted, int buckets, int eventLoops) {
        long needed = PROGRAM + (long) OF_BUCKET * buckets + (long) OF_EVENT_LOOP * eventLoops;
        if (files < needed + FEWEST_CONNECTIONS) {
            throw new CommandFailedException(tooFew(needed + FEWEST_CONNECTIONS));
        }
        return (int) Math.min(wanted, files - needed);
    }

    private String tooFew(long needed) {
        return "the limit of open files is %d, but the server needs at least %d: raise the limit (ulimit -n)"
                .formatted(files, needed);
    }
}
