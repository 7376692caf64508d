package io.sierra.storage.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when an index file is missing or corrupt, and must be rebuilt from the frames. */
final class CorruptIndexException extends IOException {
    private final transient IndexFileId file;
    private final transient VerifiedPageSet openState;

    CorruptIndexException(
            IndexFileId file,
            VerifiedPageSet openState,
            String problem,
            @Nullable Throwable cause) {
        super(file + ": " + problem, cause);
        this.file = file;
        this.openState = openState;
    }

    IndexFileId file() {
        return file;
    }

    /** Identifies the opened instance of the file; a rebuilt file has a different instance. */
    VerifiedPageSet openState() {
        return openState;
    }
}
