package io.sierra.storage.bucket;

import io.sierra.storage.bucket.internal.ArchiveOwnerFile;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The data directory that a directory in an archive belongs to. No other one deletes there: a copy
 * of a data directory has the same links, and the original still needs their targets. Nothing tells
 * a copy from a store that has moved, so an operator does, by deleting the owner's file.
 */
final class ArchiveOwner {
    private ArchiveOwner() {}

    /** The text of the owner's file for a store. */
    static String of(Device store) throws IOException {
        return store.identityOf(ArchiveOwnerFile.IDENTIFIED) + "\n";
    }

    /**
     * Returns if a directory belongs to a store. One that belongs to none does from now on; if two
     * threads find that at once, one may fail and has to try again.
     *
     * @param remedy for a copy of the owner
     */
    static void require(Device store, Device directory, String remedy) throws IOException {
        String ours = of(store);
        String owner = read(directory);
        if (owner == null) {
            write(directory, ours);
        } else if (!owner.equals(ours)) {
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

    /** Null if there is none, or a crash has cut its file. */
    private static @Nullable String read(Device directory) throws IOException {
        if (!directory.exists(ArchiveOwnerFile.NAME)) {
            return null;
        }
        String text =
                new String(
                        AtomicFile.read(directory, ArchiveOwnerFile.NAME), StandardCharsets.UTF_8);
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
