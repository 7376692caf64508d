package io.sierra.storage.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Error of an index file that is missing or corrupt. The frames tell what it should be. */
final class CorruptIndexException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient IndexFileId file;
    private final transient VerifiedBlockSet seen;

    CorruptIndexException(
            IndexFileId file, VerifiedBlockSet seen, String problem, @Nullable Throwable cause) {
        super(file + ": " + problem, cause);
        this.file = file;
        this.seen = seen;
    }

    /** The bad file. */
    IndexFileId file() {
        return file;
    }

    /** The bad state of the file: another one is in use as soon as it has been repaired. */
    VerifiedBlockSet seen() {
        return seen;
    }
}
