package io.sierra.storage.bucket.internal;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Marks a cold storage directory whose owner is a restored directory on which no server has run
 * yet. Such an owner may move. The mark is in cold storage, so that no disk snapshot can preserve
 * it.
 */
public final class UnstartedOwnerMark {
    /**
     * In the data directory: empty until the first start, and then the directory's identity. Cold
     * storage may be unavailable at that start.
     */
    public static final String FIRST_START = "first-start";

    private static final String NAME = "not-started";

    private UnstartedOwnerMark() {}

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
    public static void onStart(Device store) throws IOException {
        if (isBeforeFirstStart(store)) {
            AtomicFile.write(store, FIRST_START, identityOf(store));
        }
    }

    /** Returns true if a restored directory has not started yet, or has not moved since. */
    public static boolean mayClaim(Device store) throws IOException {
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
        return store.identityOf(ArchiveOwnerFile.IDENTIFIED).getBytes(StandardCharsets.UTF_8);
    }

    public static boolean isIn(Device directory) throws IOException {
        return directory.exists(NAME);
    }

    public static void remove(Device directory) throws IOException {
        if (isIn(directory)) {
            directory.delete(NAME);
            directory.syncDirectory("");
        }
    }
}
