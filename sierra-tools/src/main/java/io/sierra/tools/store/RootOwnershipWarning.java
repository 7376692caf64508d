package io.sierra.tools.store;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Warns after a restore that the files belong to root, and prints the {@code chown} command for a
 * server that runs as another user.
 */
final class RootOwnershipWarning {
    private RootOwnershipWarning() {}

    static void print(Path directory, PrintWriter out) {
        try {
            if (Files.getOwner(directory).getName().equals("root")) {
                out.println(
                        "The files belong to root. If the server runs as another user, such as"
                                + " sierradb, run: chown -RH sierradb: "
                                + ShellQuoting.of(directory));
            }
        } catch (IOException _) {
            // The restore has succeeded even if the owner is unknown.
        }
    }
}
