package io.sierra.server.access;

import static io.sierra.server.text.ExceptionMessageSimplifier.withoutClassNames;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers that a node requires a login until {@code $users} has recorded that, which needs a
 * loaded partition, a quorum and free disk space. An empty file carries the requirement over a
 * restart. Callers must not change it concurrently.
 */
final class PendingLoginRequirement {
    private static final Logger LOG = LoggerFactory.getLogger(PendingLoginRequirement.class);

    private static final String FILE = "login-required";

    /** Null if the node has no data directory. */
    private final @Nullable Device directory;

    @Published private volatile boolean isSet;

    PendingLoginRequirement(@Nullable Device directory) throws IOException {
        this.directory = directory;
        this.isSet = directory != null && directory.exists(FILE);
    }

    boolean isSet() {
        return isSet;
    }

    /** A failure is only logged, so that a server with a full disk still starts. */
    void set() {
        isSet = true;
        try {
            if (directory != null && !directory.exists(FILE)) {
                directory.create(FILE).close();
                directory.syncDirectory("");
            }
        } catch (IOException e) {
            LOG.warn("cannot create the file {}: {}", FILE, withoutClassNames(e.toString()));
        }
    }

    void clear() {
        isSet = false;
        try {
            if (directory != null && directory.exists(FILE)) {
                directory.delete(FILE);
                directory.syncDirectory("");
            }
        } catch (IOException e) {
            LOG.warn("cannot delete the file {}: {}", FILE, withoutClassNames(e.toString()));
        }
    }
}
