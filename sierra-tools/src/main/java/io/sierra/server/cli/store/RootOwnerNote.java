package io.sierra.server.cli.store;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reports a restored directory that belongs to root, because no other owner was known. */
final class RootOwnerNote {
    private RootOwnerNote() {}

    static void print(Path directory, PrintWriter out) {
        try {
            if (Files.getOwner(directory).getName().equals("root")) {
                out.println(
                        "The files belong to root. If the server runs as another user, such as"
                                + " sierradb, run: chown -RH sierradb: "
                                + ShellWord.of(directory));
            }
        } catch (IOException _) {
            // The restore has succeeded even if the owner is unknown.
        }
    }
}
