package io.sierra.storage.archive;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a trial copy of a store (one restored with {@code --drill}) from moving segments to the
 * original store's cold storage, where events that the original later erases would survive. A
 * marker file in the data directory identifies a trial copy.
 *
 * <p>The mark holds the time of the restored recovery point, and applies to a whole cluster. The
 * mark of a release before 0.9.0 is empty, and keeps only its own node out of cold storage.
 */
public final class RestoreDrillArchiveGuard {
    private static final String MARKER = "drill";

    private RestoreDrillArchiveGuard() {}

    /** Marks a store as a trial copy of an unknown recovery point. */
    public static void markAsDrill(Device store) throws IOException {
        markAsDrill(store, Instant.EPOCH);
    }

    public static void markAsDrill(Device store, Instant recoveryPoint) throws IOException {
        AtomicFile.writeText(store, MARKER, recoveryPoint + "\n");
    }

    public static void removeDrillMarker(Device store) throws IOException {
        store.delete(MARKER);
        store.syncDirectory("");
    }

    /** Returns true if the store has a mark that applies to all members of its cluster. */
    public static boolean hasClusterDrillMarker(Device store) throws IOException {
        return hasDrillMarker(store) && AtomicFile.read(store, MARKER).length > 0;
    }

    /** Returns the recovery point of a marked store; the epoch if the mark does not name one. */
    public static Instant recoveryPointOf(Path directory) throws IOException {
        try {
            return Instant.parse(Files.readString(directory.resolve(MARKER)).strip());
        } catch (DateTimeParseException _) {
            return Instant.EPOCH;
        }
    }

    public static boolean hasDrillMarker(Device store) throws IOException {
        return store.exists(MARKER);
    }

    public static boolean hasDrillMarker(Path directory) {
        return Files.exists(directory.resolve(MARKER));
    }

    /** Returns why the store must not write to cold storage, or an empty string. */
    public static String rejectionReason(Device store, UUID storeId, Device archive)
            throws IOException {
        return rejectionReason(store, storeId, CloneId.ofStore(store), archive);
    }

    /** Like {@link #rejectionReason(Device, UUID, Device)}, for a store that has no files yet. */
    public static String rejectionReason(
            Device store, UUID storeId, CloneId cloneId, Device archive) throws IOException {
        if (hasDrillMarker(store)) {
            return rejectionReasonForMarkedStore(store);
        }
        for (String name : archive.list("")) {
            if (name.startsWith(storeId + "-")
                    || name.startsWith(StoreMetadata.storeIdOfLogicalCopy(storeId) + "-")) {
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

    public static String rejectionReasonForMarkedStore(Device store) {
        return "no segments move during a restore drill: to use this store in production, delete %s and restart the server"
                .formatted(store.describe(MARKER));
    }

    /** Returns false for a sibling, and for an unrelated store that has taken the owner's path. */
    private static boolean isOriginal(
            Device store, String ownerPath, UUID storeId, CloneId cloneId) {
        try {
            Device owner = store.openExternalDirectory(ownerPath);
            UUID ownerId =
                    StoreMetadata.readIfIntact(owner).map(StoreMetadata::storeId).orElse(storeId);
            return ownerId.equals(storeId)
                    ? CloneId.ofStore(owner).equals(cloneId)
                    : ownerId.equals(StoreMetadata.storeIdOfLogicalCopy(storeId));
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
            return owner.isPresent()
                            && store.openExternalDirectory(owner.get()).lockHolder().isPresent()
                    ? owner
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // the owner is gone, or on another machine
        }
    }
}
