package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Tells a link without its target from a missing file, which the system reports alike. */
final class SymlinkChecker {
    private SymlinkChecker() {}

    /**
     * To be called after a file could not be found or read.
     *
     * @throws UnreachableException if it is a link that leads nowhere, or is behind one
     */
    static void requireTarget(Path file) throws IOException {
        for (Path path = file; path != null; path = path.getParent()) {
            try {
                var _ = Files.readAttributes(path, BasicFileAttributes.class);
                return;
            } catch (IOException e) {
                if (Files.isSymbolicLink(path)) {
                    throw UnreachableException.ofLink(
                            path.toString(), Files.readSymbolicLink(path).toString(), e);
                }
            }
        }
    }
}
