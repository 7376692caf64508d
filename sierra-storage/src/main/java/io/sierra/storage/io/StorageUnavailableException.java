package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Thrown when a file's storage is unavailable, such as the unmounted target of a link. This may be
 * temporary, and does not mean that the file is missing or corrupt.
 */
public final class StorageUnavailableException extends IOException {
    /** Creates an exception whose message names the unreachable path. */
    public StorageUnavailableException(String message) {
        super(message);
    }

    /**
     * Returns true if the process or the system has no free file descriptor. The JDK exposes no
     * error code.
     */
    public static boolean isOutOfFileDescriptors(IOException failure) {
        String text = String.valueOf(failure.getMessage());
        return text.contains("Too many open files")
                || text.contains("No file descriptors"); // glibc, musl
    }

    /** Reports an unreachable directory, with the reason that the OS gave. */
    static StorageUnavailableException of(String directory, IOException cause) {
        return new StorageUnavailableException(
                directory + " cannot be reached: " + reasonOf(cause));
    }

    /** Reports a link whose target is unreachable, with the reason that the OS gave. */
    static StorageUnavailableException ofLink(String link, String target, IOException cause) {
        return of("%s is a link to %s, which".formatted(link, target), cause);
    }

    private static String reasonOf(IOException cause) {
        return switch (cause) {
            case NoSuchFileException _, StorageUnavailableException _ -> "is it mounted?";
            case AccessDeniedException _ -> "permission denied";
            case FileSystemException e when e.getReason() != null ->
                    e.getReason() + "; is it mounted?";
            default -> cause + "; is it mounted?";
        };
    }
}
