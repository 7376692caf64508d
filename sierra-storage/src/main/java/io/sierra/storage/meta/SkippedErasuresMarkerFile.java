package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A marker file in a store that was deliberately restored without the erasures that followed its
 * backup. The original store's backup targets still hold these erasures, and would apply them to
 * this store's backups.
 */
public final class SkippedErasuresMarkerFile {
    public static final String PATH = "as-it-was";

    private SkippedErasuresMarkerFile() {}

    public static void create(Device store) throws IOException {
        AtomicFile.write(store, PATH, new byte[0]);
    }

    public static boolean existsIn(Device store) throws IOException {
        return store.exists(PATH);
    }

    public static boolean existsIn(Path directory) {
        return Files.exists(directory.resolve(PATH));
    }
}
