package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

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

    /** A directory that cannot be reached, with the reason that the system gave. */
    static UnreachableException of(String directory, IOException cause) {
        return new UnreachableException(directory + " cannot be reached: " + reasonOf(cause));
    }

    /** A link that leads nowhere for now, with the reason that the system gave. */
    static UnreachableException ofLink(String link, String target, IOException cause) {
        return of("%s is a link to %s, which".formatted(link, target), cause);
    }

    private static String reasonOf(IOException cause) {
        return switch (cause) {
            case NoSuchFileException _, UnreachableException _ -> "is it mounted?";
            case AccessDeniedException _ -> "permission denied";
            case FileSystemException e when e.getReason() != null ->
                    e.getReason() + "; is it mounted?";
            default -> cause + "; is it mounted?";
        };
    }
}
