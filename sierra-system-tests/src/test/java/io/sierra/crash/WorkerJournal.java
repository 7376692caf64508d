package io.sierra.crash;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The file to which the workers of all processes append what they do. It orders their steps without
 * a clock, and outlives them. Any thread may write.
 */
final class WorkerJournal {
    /** End of a whole line: SIGKILL may cut one short. */
    static final String END = ";";

    /** What a line tells. */
    enum Step {
        /** The worker's next deliveries are answers to a command that it has not sent yet. */
        ASKS,

        /** It got an entry as one that nobody has had. */
        GETS_NEW,

        /** It got an entry that may have been given out before. */
        GETS,

        /** It knows that an entry is acknowledged. */
        ACKNOWLEDGED,

        /** The same, and the reply has said that its own command did it. */
        ACKNOWLEDGED_FIRST
    }

    private final FileOutputStream out;

    WorkerJournal(Path file) throws IOException {
        out = new FileOutputStream(file.toFile(), /* append= */ true);
    }

    /** Notes that a worker is about to ask for entries. */
    void asks(String worker) {
        write(Step.ASKS + " " + worker);
    }

    /** Notes a step with an entry, after the reply that told of it. */
    void note(Step step, String worker, String stream, String group, long version) {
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
