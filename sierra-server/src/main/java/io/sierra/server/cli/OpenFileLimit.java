package io.sierra.server.cli;

import io.sierra.server.admin.AdminListener;
import io.sierra.tools.CommandFailedException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The process's limit of open file descriptors, which include connections.
 *
 * <p>A server that runs out of descriptors cannot create a segment or load a class. It therefore
 * does not start if the limit is too low, and caps its connections to keep enough in reserve.
 *
 * @param files the limit, or {@link Long#MAX_VALUE} if unknown
 */
record OpenFileLimit(long files) {
    /** The fewest descriptors with which the libraries and the JVM load. */
    private static final int BASE_FILES = 112;

    /** Descriptors per bucket: a segment and its preallocator, doubled during a rollover. */
    private static final int FILES_PER_BUCKET = 4;

    /** Descriptors with which an event loop waits for sockets, timers and wake-ups. */
    private static final int FILES_PER_EVENT_LOOP = 3;

    /** Descriptors per cluster node: connections for messages and failure detection, both ways. */
    private static final int FILES_PER_NODE = 4;

    /** Descriptors for listeners, connections that are being rejected, indexing and compaction. */
    private static final int SPARE_FILES = 64;

    private static final int MIN_CONNECTIONS = 16;
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final String LINE_PREFIX = "Max open files";

    /** Returns the limit of this process, or no limit if the system does not report one. */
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
            if (line.startsWith(LINE_PREFIX)) {
                String soft = line.substring(LINE_PREFIX.length()).strip().split(" +", 2)[0];
                return new OpenFileLimit(
                        soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft));
            }
        }
        return new OpenFileLimit(Long.MAX_VALUE);
    }

    /** Returns an error message if the limit is too low even to load the server, else null. */
    @Nullable String problem() {
        return files < BASE_FILES ? tooFew(BASE_FILES) : null;
    }

    /**
     * Returns the descriptors that are open, and that readers, peers and the admin port may open.
     */
    static int reservedFiles(int readers, int nodes) {
        String[] open = new File("/proc/self/fd").list();
        return (open == null ? BASE_FILES : open.length)
                + SPARE_FILES
                + AdminListener.MAX_CONNECTIONS
                + readers
                + FILES_PER_NODE * nodes;
    }

    /** Caps the connection limit to fit the open file limit; throws if no server can run. */
    int connections(int configured, int buckets, int eventLoops, int reservedFiles) {
        long needed = (long) FILES_PER_BUCKET * buckets + (long) FILES_PER_EVENT_LOOP * eventLoops;
        if (files < BASE_FILES + needed + MIN_CONNECTIONS) {
            throw new CommandFailedException(tooFew(BASE_FILES + needed + MIN_CONNECTIONS));
        }
        return (int)
                Math.min(configured, Math.max(MIN_CONNECTIONS, files - needed - reservedFiles));
    }

    private String tooFew(long needed) {
        return "the limit of open files is %d, but the server needs at least %d: raise the limit (ulimit -n)"
                .formatted(files, needed);
    }
}
