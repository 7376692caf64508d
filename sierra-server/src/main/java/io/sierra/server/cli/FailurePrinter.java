package io.sierra.server.cli;

import io.sierra.server.config.SettingsException;
import io.sierra.server.text.ControlCharacters;
import io.sierra.server.text.ExceptionMessageSimplifier;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.WrongSettingException;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Turns the exception of a failed command into an error message for the user. */
final class FailurePrinter {
    private FailurePrinter() {}

    /** Explains why a directory is unusable; file system exceptions often name only the path. */
    static String reasonOf(IOException failure) {
        return switch (failure) {
            case AccessDeniedException denied -> "permission denied: " + denied.getFile();
            case FileAlreadyExistsException file -> file.getFile() + " is not a directory";
            case NoSuchFileException missing when missing.getReason() == null ->
                    missing.getFile() + " does not exist and cannot be created";
            default -> failure.getMessage() == null ? failure.toString() : failure.getMessage();
        };
    }

    /** Prints a one-line message for an expected failure, and a stack trace for any other. */
    static void print(Exception failure, PrintWriter err) {
        String text =
                switch (failure) {
                    case SettingsException _, CommandFailedException _ ->
                            String.valueOf(failure.getMessage());
                    case AccessDeniedException denied ->
                            "permission denied: "
                                    + denied.getFile()
                                    + "; run the command as the user that runs the server";
                    case NoSuchFileException missing -> missing.getFile() + ": no such file";
                    case FileAlreadyExistsException file when file.getReason() == null ->
                            file.getFile() + ": file exists";
                    case FileSystemException _,
                            StorageUnavailableException _,
                            WrongSettingException _ ->
                            String.valueOf(failure.getMessage());
                    case IOException io when io.getClass() == IOException.class ->
                            String.valueOf(io.getMessage());
                    case IOException io when io.getClass().getName().startsWith("io.sierra.") ->
                            reasonOf(io);
                    case IOException io -> io.toString();
                    default -> null;
                };
        if (text == null) {
            failure.printStackTrace(err);
        } else {
            err.println(
                    "sierradb: "
                            + ControlCharacters.escapeEachLine(
                                    ExceptionMessageSimplifier.withoutClassNames(text)));
        }
        err.flush();
    }
}
