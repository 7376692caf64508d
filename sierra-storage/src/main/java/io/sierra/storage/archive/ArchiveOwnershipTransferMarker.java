package io.sierra.storage.archive;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A marker file that lets an operator move a restored data directory to another path before its
 * first startup. A directory in cold storage records which data directory owns it, and with this
 * marker the ownership follows the move. The marker is in cold storage, so that no snapshot of the
 * local disk can preserve it.
 */
public final class ArchiveOwnershipTransferMarker {
    /**
     * In the data directory: empty until the first start, and then the directory's identity. Cold
     * storage may be unavailable at that start.
     */
    public static final String FIRST_START = "first-start";

    private static final String NAME = "not-started";

    private ArchiveOwnershipTransferMarker() {}

    /** Creates the mark without a rename, which mounted object storage may lack. */
    public static void create(Device store, Device directory) throws IOException {
        AtomicFile.write(store, FIRST_START, new byte[0]);
        directory.delete(NAME);
        try (DeviceFile file = directory.create(NAME)) {
            file.write(ByteBuffer.wrap(new byte[] {'\n'}), 0);
            file.sync();
        }
        directory.syncDirectory("");
    }

    /** Records the place of the first start, without accessing cold storage. */
    public static void recordFirstStartup(Device store) throws IOException {
        if (isBeforeFirstStart(store)) {
            AtomicFile.write(store, FIRST_START, identityOf(store));
        }
    }

    /** Returns true if a restored directory has not started yet, or has not moved since. */
    public static boolean mayClaimOwnership(Device store) throws IOException {
        return isBeforeFirstStart(store) || hasRecorded(store, identityOf(store));
    }

    private static boolean isBeforeFirstStart(Device store) throws IOException {
        return hasRecorded(store, new byte[0]);
    }

    private static boolean hasRecorded(Device store, byte[] identity) throws IOException {
        return store.exists(FIRST_START)
                && Arrays.equals(AtomicFile.read(store, FIRST_START), identity);
    }

    private static byte[] identityOf(Device store) throws IOException {
        return store.directoryIdentityOf(ArchiveOwnerFile.IDENTIFIED)
                .getBytes(StandardCharsets.UTF_8);
    }

    public static boolean existsIn(Device directory) throws IOException {
        return directory.exists(NAME);
    }

    public static void remove(Device directory) throws IOException {
        if (existsIn(directory)) {
            directory.delete(NAME);
            directory.syncDirectory("");
        }
    }
}
