package io.sierra.crash;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A file in which the workers of all processes log their deliveries and acknowledgements. The file
 * orders these steps without a clock, and survives SIGKILL. Thread-safe.
 */
final class WorkerDeliveryJournal {
    /** Marks a complete line, because SIGKILL may truncate a write. */
    static final String END = ";";

    enum LineType {
        /** The worker is about to send the read that returns its next deliveries. */
        ASKS,

        /** The worker received an entry as a first delivery. */
        GETS_NEW,

        /** The worker received an entry that may have been delivered before. */
        GETS,

        /** The worker knows that an entry is acknowledged. */
        ACKNOWLEDGED,

        /** The worker acknowledged an entry, and the reply shows that it was the first to do so. */
        ACKNOWLEDGED_FIRST
    }

    private final FileOutputStream out;

    WorkerDeliveryJournal(Path file) throws IOException {
        out = new FileOutputStream(file.toFile(), /* append= */ true);
    }

    void asks(String worker) {
        write(LineType.ASKS + " " + worker);
    }

    /** Logs a delivery or acknowledgement. Call only after the server's reply has arrived. */
    void note(LineType step, String worker, String stream, String group, long version) {
        write(step + " " + worker + " " + stream + " " + group + " " + version);
    }

    private void write(String line) {
        try {
            out.write(("\n" + line + END).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
