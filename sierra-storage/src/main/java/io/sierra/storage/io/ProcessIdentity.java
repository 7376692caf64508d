package io.sierra.storage.io;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Tells a running process from all others that ever had or will have its number. */
final class ProcessIdentity {
    private static final String BOOT_ID = "/proc/sys/kernel/random/boot_id";

    // Places in /proc/PID/stat, counted from the state.
    private static final int FLAGS_FIELD = 6;
    private static final int START_FIELD = 19;

    /** Flag of a process that is ending, and may already have lost its locks. */
    private static final long EXITING = 4;

    private ProcessIdentity() {}

    /**
     * Start time of a process, and on Linux the boot that it counts from; empty if the process has
     * ended or cannot be seen, as from another container.
     */
    static String of(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), ISO_8859_1);
            // The name before the state is in parentheses, and may have some itself.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            boolean isZombie = fields[0].equals("Z"); // until its parent asks how it has ended
            return isZombie || (Long.parseLong(fields[FLAGS_FIELD]) & EXITING) != 0
                    ? ""
                    : fields[START_FIELD] + " " + Files.readString(Path.of(BOOT_ID)).strip();
        } catch (IOException _) {
            // Not on Linux, where this time would change whenever the clock is set.
            return ProcessHandle.of(pid)
                    .flatMap(process -> process.info().startInstant())
                    .map(Instant::toString)
                    .orElse("");
        }
    }
}
