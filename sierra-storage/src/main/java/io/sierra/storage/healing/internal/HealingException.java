package io.sierra.storage.healing.internal;

import io.sierra.storage.internal.HealingStatus.Remedy;
import java.io.IOException;

/** An obstacle to healing a segment. The segment's file is unchanged. */
final class HealingException extends IOException {
    private static final long serialVersionUID = 1;

    private final Remedy remedy;

    HealingException(Remedy remedy, String message) {
        super(message);
        this.remedy = remedy;
    }

    Remedy remedy() {
        return remedy;
    }
}
