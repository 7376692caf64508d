package io.sierra.storage.io;

import java.io.IOException;

/**
 * A file is on storage that is away, as behind a link whose target is not mounted. That may pass,
 * and says nothing about the file: it is neither missing nor damaged.
 */
public final class UnreachableException extends IOException {
    private static final long serialVersionUID = 1;

    /** The message names what cannot be reached. */
    public UnreachableException(String message) {
        super(message);
    }

    /** A link that leads nowhere for now. */
    static UnreachableException ofLink(String link, String target) {
        return new UnreachableException(
                "%s is a link to %s, which cannot be reached: is it mounted?"
                        .formatted(link, target));
    }
}
