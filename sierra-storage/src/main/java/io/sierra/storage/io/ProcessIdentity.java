package io.sierra.storage.io;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Distinguishes a running process from every other process that has had or will have its PID. */
final class ProcessIdentity {
    private static final String BOOT_ID = "/proc/sys/kernel/random/boot_id";

    // Field indexes in /proc/PID/stat, counted from the state field.
    private static final int FLAGS_FIELD = 6;
    private static final int START_FIELD = 19;

    /** PF_EXITING: the process is exiting, and may already have released its locks. */
    private static final long EXITING = 4;

    private ProcessIdentity() {}

    /**
     * Returns a process's start time, plus the boot id on Linux. Returns an empty string if the
     * process has exited or is invisible, as in another container.
     */
    static String of(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), ISO_8859_1);
            // The parenthesized command name precedes the state, and may contain parentheses.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            boolean isZombie = fields[0].equals("Z"); // exited, but not yet reaped
            return isZombie || (Long.parseLong(fields[FLAGS_FIELD]) & EXITING) != 0
                    ? ""
                    : fields[START_FIELD] + " " + Files.readString(Path.of(BOOT_ID)).strip();
        } catch (IOException _) {
            // No /proc. On Linux this start time would change whenever the clock is set.
            return ProcessHandle.of(pid)
                    .flatMap(process -> process.info().startInstant())
                    .map(Instant::toString)
                    .orElse("");
        }
    }
}
