package io.sierra.storage.archive.internal;

import io.sierra.storage.MetaFile;
import io.sierra.storage.bucket.internal.ArchiveOwnerFile;
import io.sierra.storage.internal.CloneId;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a trial copy of a store from moving segments to the original's cold storage, where the
 * original's erasures would never reach them.
 */
public final class RestoreDrillGuard {
    private static final String MARKER = "drill";

    private RestoreDrillGuard() {}

    /** Marks a restored store as a trial copy. */
    public static void mark(Device store) throws IOException {
        AtomicFile.write(store, MARKER, new byte[0]);
    }

    public static boolean isMarked(Device store) throws IOException {
        return store.exists(MARKER);
    }

    public static boolean isMarked(Path directory) {
        return Files.exists(directory.resolve(MARKER));
    }

    /** Returns why the store must not write to cold storage, or an empty string. */
    public static String objection(Device store, UUID storeId, Device archive) throws IOException {
        return objection(store, storeId, CloneId.ofStore(store), archive);
    }

    /** Like {@link #objection(Device, UUID, Device)}, for a store that has no files yet. */
    public static String objection(Device store, UUID storeId, CloneId cloneId, Device archive)
            throws IOException {
        if (isMarked(store)) {
            return "no segments move during a restore drill: to use this store in production, delete %s and restart the server"
                    .formatted(store.describe(MARKER));
        }
        for (String name : archive.list("")) {
            if (name.startsWith(storeId + "-")
                    || name.startsWith(MetaFile.storeIdOfEvents(storeId) + "-")) {
                Optional<String> original =
                        runningOwner(store, Path.of(archive.describe(name)))
                                .filter(owner -> isOriginal(store, owner, storeId, cloneId));
                if (original.isPresent()) {
                    return "no segments move, because this store is a copy of %s, whose server uses the same cold storage: restart with another archive.directory, or after that server has stopped"
                            .formatted(original.get());
                }
            }
        }
        return "";
    }

    /** Returns false for a sibling, and for an unrelated store that has taken the owner's path. */
    private static boolean isOriginal(
            Device store, String ownerPath, UUID storeId, CloneId cloneId) {
        try {
            Device owner = store.outside(ownerPath);
            UUID ownerId = MetaFile.readIfUndamaged(owner).map(MetaFile::storeId).orElse(storeId);
            return ownerId.equals(storeId)
                    ? CloneId.ofStore(owner).equals(cloneId)
                    : ownerId.equals(MetaFile.storeIdOfEvents(storeId));
        } catch (IOException _) {
            return true; // the owner's files may be readable only by another user
        }
    }

    private static Optional<String> runningOwner(Device store, Path directory) {
        try {
            Optional<String> owner =
                    ArchiveOwnerFile.ownerOf(directory)
                            .map(Path::toString)
                            .filter(path -> !path.equals(store.describe("")));
            return owner.isPresent() && store.outside(owner.get()).lockHolder().isPresent()
                    ? owner
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // the owner is gone, or on another machine
        }
    }
}
