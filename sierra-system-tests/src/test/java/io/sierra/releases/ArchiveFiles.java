package io.sierra.releases;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.compress.archivers.examples.Archiver;
import org.apache.commons.compress.archivers.examples.Expander;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorInputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorOutputStream;

/**
 * The layout of an archive. It has a directory for a single server and one for a cluster. Each
 * holds the data directories of the nodes, the backups, the files of clients and {@link Expected}.
 * A third directory holds a cluster that was restored from the backup of the single server, and
 * that shares its clients and expectations.
 */
final class ArchiveFiles {
    static final String STANDALONE = "standalone";
    static final String CLUSTER = "cluster";
    static final String RESTORED_CLUSTER = "restored-cluster";

    static final String BACKUP = "backup";
    static final String CONTINUOUS_BACKUP = "continuous-backup";
    static final String CLIENTS = "clients";

    private ArchiveFiles() {}

    static void pack(Path directory, Path archive) throws IOException {
        try (OutputStream file = Files.newOutputStream(archive);
                TarArchiveOutputStream tar =
                        new TarArchiveOutputStream(new XZCompressorOutputStream(file))) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            new Archiver().create(tar, directory);
        }
    }

    static void unpack(Path archive, Path directory) throws IOException {
        try (InputStream file = Files.newInputStream(archive);
                TarArchiveInputStream tar =
                        new TarArchiveInputStream(new XZCompressorInputStream(file))) {
            new Expander().expand(tar, directory);
        }
    }
}
