package io.sierra.server.cli.store;

import io.sierra.storage.backup.internal.DirectoryObjectStore;
import io.sierra.storage.backup.internal.ObjectStore;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

class DirectoryObjectStoreTest extends ObjectStoreContract {
    @TempDir Path directory;

    @Override
    ObjectStore open(String name) {
        return new DirectoryObjectStore(directory.resolve(name));
    }
}
