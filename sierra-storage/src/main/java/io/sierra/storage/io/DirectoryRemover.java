package io.sierra.storage.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a directory that is empty except for {@link OsGeneratedFileFilter}. Metadata, such as
 * thumbnails, is deleted with the directory. Anything else may hold a user's data or still be open,
 * so the directory then only gets a name that listings omit.
 */
public final class DirectoryRemover {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryRemover.class);

    private DirectoryRemover() {}

    /**
     * Deletes a file or a directory, if it exists.
     *
     * @throws DirectoryNotEmptyException if a listing of the directory would show an entry
     */
    public static void deleteIfExists(Path path) throws IOException {
        try {
            Files.deleteIfExists(path);
        } catch (DirectoryNotEmptyException e) {
            if (!entriesOf(path).stream()
                    .map(DirectoryRemover::nameOf)
                    .allMatch(OsGeneratedFileFilter::isOsGenerated)) {
                throw e;
            }
            if (!deleteWithMetadata(path)) {
                setAside(path);
            }
        }
    }

    /** Deletes a directory's metadata. Returns true if the directory could then be deleted too. */
    private static boolean deleteWithMetadata(Path directory) {
        try {
            for (Path entry : entriesOf(directory)) {
                if (isSetAside(entry)) {
                    var _ = deleteWithMetadata(entry);
                } else if (isMetadata(entry)) {
                    deleteTree(entry);
                }
            }
            Files.deleteIfExists(directory);
            return true;
        } catch (IOException _) {
            return false; // other entries remain, or the metadata belongs to another user
        }
    }

    private static boolean isSetAside(Path entry) {
        return nameOf(entry).startsWith(OsGeneratedFileFilter.SET_ASIDE_PREFIX)
                && Files.isDirectory(entry, NOFOLLOW_LINKS);
    }

    private static boolean isMetadata(Path entry) {
        return Files.isDirectory(entry, NOFOLLOW_LINKS)
                ? OsGeneratedFileFilter.isMetadataDirectory(nameOf(entry))
                : OsGeneratedFileFilter.isMetadataFile(nameOf(entry));
    }

    /** Deletes a file, or a directory with all its contents. Does not follow links. */
    static void deleteTree(Path path) throws IOException {
        if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
            for (Path entry : entriesOf(path)) {
                deleteTree(entry);
            }
        }
        Files.deleteIfExists(path);
    }

    /** On NFS, every mapped file delays its directory's deletion, so earlier ones are retried. */
    private static void setAside(Path directory) throws IOException {
        Path parent = Objects.requireNonNull(directory.toAbsolutePath().getParent());
        for (Path sibling : entriesOf(parent)) {
            if (isSetAside(sibling)) {
                var _ = deleteWithMetadata(sibling);
            }
        }
        Path aside = parent.resolve(OsGeneratedFileFilter.SET_ASIDE_PREFIX + UUID.randomUUID());
        Files.move(directory, aside, StandardCopyOption.ATOMIC_MOVE);
        LOG.info(
                "renamed {} to {} instead of deleting it, because it contains files that the store"
                        + " did not create; delete that directory if you do not need them",
                directory,
                aside);
    }

    private static List<Path> entriesOf(Path directory) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(entries::add);
        } catch (DirectoryIteratorException e) {
            throw new IOException(e.getMessage(), e);
        }
        return entries;
    }

    private static String nameOf(Path entry) {
        return String.valueOf(entry.getFileName());
    }
}
