package io.sierra.storage.archive;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records which data directory owns a directory in cold storage. Only the owner deletes files
 * there, because a copied data directory has the same links as the original, which still needs
 * their targets. A copy cannot be told from a moved store, so after a move the operator deletes the
 * owner file. Only a directory with an {@link ArchiveOwnershipTransferMarker} follows its owner
 * automatically.
 */
final class ArchiveOwnershipGuard {
    private ArchiveOwnershipGuard() {}

    /** Returns the contents of the owner file that identifies the given store. */
    static String of(Device store) throws IOException {
        return store.directoryIdentityOf(ArchiveOwnerFile.IDENTIFIED) + "\n";
    }

    /**
     * Throws unless the store owns the directory, and claims a directory that has no owner. If two
     * threads claim it concurrently, one may fail and must retry.
     *
     * @param remedy advice in the error message, for a server that runs on a copy of the owner
     */
    static void require(Device store, Device directory, String remedy) throws IOException {
        String owner = read(directory);
        if (owner != null && isOwner(store, owner)) {
            return;
        }
        if (owner == null || hasMovedBeforeStart(store, directory, owner)) {
            write(directory, of(store));
        } else {
            throw new IOException(
                    ("the archived files in %s belong to another data directory (%s), so this"
                         + " server will not erase events in them. If that directory is permanently"
                         + " gone, delete %s. If this server runs on a copy of it, %s")
                            .formatted(
                                    directory.describe(""),
                                    owner.strip(),
                                    directory.describe(ArchiveOwnerFile.NAME),
                                    remedy));
        }
    }

    private static boolean isOwner(Device store, String owner) throws IOException {
        String identity = owner.substring(0, owner.length() - 1); // without the line break
        return store.hasIdentity(ArchiveOwnerFile.IDENTIFIED, identity);
    }

    private static boolean hasMovedBeforeStart(Device store, Device directory, String owner)
            throws IOException {
        return ArchiveOwnershipTransferMarker.existsIn(directory)
                && ArchiveOwnershipTransferMarker.mayClaimOwnership(store)
                && !isInPlace(store, owner);
    }

    /** Returns true if the owner still has its recorded path, so that the store is a copy. */
    private static boolean isInPlace(Device store, String owner) throws IOException {
        Optional<Path> path = ArchiveOwnerFile.parseOwner(owner);
        try {
            // The real path differs if a move has left a symbolic link.
            return path.isPresent()
                    && isOwner(
                            store.openExternalDirectory(path.get().toRealPath().toString()), owner);
        } catch (NoSuchFileException | AccessDeniedException _) {
            return false; // root may have restored into a directory that no server can use
        }
    }

    /** Reads the owner file; returns null if it is missing or was truncated by a crash. */
    private static @Nullable String read(Device directory) throws IOException {
        if (!directory.exists(ArchiveOwnerFile.NAME)) {
            return null;
        }
        String text = AtomicFile.readText(directory, ArchiveOwnerFile.NAME);
        return text.endsWith("\n") && text.indexOf(0) < 0 ? text : null;
    }

    private static void write(Device directory, String owner) throws IOException {
        directory.delete(ArchiveOwnerFile.NAME);
        try (DeviceFile file = directory.create(ArchiveOwnerFile.NAME)) {
            file.write(ByteBuffer.wrap(owner.getBytes(StandardCharsets.UTF_8)), 0);
            file.sync();
        }
    }
}
