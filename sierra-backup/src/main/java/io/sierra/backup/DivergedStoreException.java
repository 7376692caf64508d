package io.sierra.backup;

import java.io.IOException;

/** Thrown if a store does not continue the history in a backup target. */
public final class DivergedStoreException extends IOException {
    public DivergedStoreException(String target, String difference) {
        super(
                "the store has diverged from the backups in %s, for example after a restore: %s: use a new target"
                        .formatted(target, difference));
    }
}
