package io.sierra.server.access;

import io.sierra.storage.io.FileOwnership;
import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/** Atomically writes a file that, if newly created, only its owner may read. */
final class OwnerOnlyFileWriter {
    private OwnerOnlyFileWriter() {}

    static void write(Path file, String text) throws IOException {
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        boolean isPosix = target.getFileSystem().supportedFileAttributeViews().contains("posix");
        FileAttribute<?>[] owner = {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
        };
        Path written =
                InodeExhaustionDetector.runWithDiagnosis(() ->
                        Files.createTempFile(
                                target.getParent(),
                                target.getFileName().toString(),
                                ".tmp",
                                isPosix ? owner : new FileAttribute<?>[] {}));
        try {
            Files.writeString(written, text, StandardCharsets.UTF_8);
            if (isPosix && Files.exists(target)) {
                Files.setPosixFilePermissions(written, Files.getPosixFilePermissions(target));
            }
            FileOwnership.assignOwner(written);
            Files.move(written, target, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(written);
        }
    }
}
