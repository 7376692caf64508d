package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Distinguishes a dangling symbolic link from a missing file, which the OS reports alike. */
final class SymlinkChecker {
    private SymlinkChecker() {}

    /**
     * Call after a failed access: throws {@link StorageUnavailableException} if a link on the path
     * dangles.
     */
    static void requireTarget(Path file) throws IOException {
        for (Path path = file; path != null; path = path.getParent()) {
            try {
                var _ = Files.readAttributes(path, BasicFileAttributes.class);
                return;
            } catch (IOException e) {
                if (Files.isSymbolicLink(path)) {
                    throw StorageUnavailableException.ofLink(
                            path.toString(), Files.readSymbolicLink(path).toString(), e);
                }
            }
        }
    }
}
