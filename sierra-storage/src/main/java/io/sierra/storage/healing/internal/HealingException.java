package io.sierra.storage.healing.internal;

import io.sierra.storage.internal.HealingStatus.Remedy;
import java.io.IOException;

/** An obstacle to healing a segment. The segment's file is unchanged. */
sealed class HealingException extends IOException {
    private static final long serialVersionUID = 1;

    private final Remedy remedy;

    HealingException(Remedy remedy, String message) {
        super(message);
        this.remedy = remedy;
    }

    Remedy remedy() {
        return remedy;
    }

    /** The fetched entries need more space than the corrupt ranges have. */
    static final class DoesNotFit extends HealingException {
        private static final long serialVersionUID = 1;

        DoesNotFit() {
            super(
                    Remedy.REPLACE_NODE,
                    "the entries of the other replicas do not fit into the corrupt range");
        }
    }
}
