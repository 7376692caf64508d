package io.sierra.storage.healing;

import io.sierra.storage.healing.HealingStatus.Remedy;
import java.io.IOException;

/**
 * Thrown if a corrupt segment cannot be healed from other replicas in this attempt. The segment's
 * file is unchanged.
 */
sealed class HealingException extends IOException {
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
        DoesNotFit() {
            super(
                    Remedy.REPLACE_NODE,
                    "the entries of the other replicas do not fit into the corrupt range");
        }
    }
}
