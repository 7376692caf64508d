package io.sierra.tools.store;

import io.sierra.backup.targets.DirectoryObjectStore;
import io.sierra.backup.targets.ObjectStore;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

class DirectoryObjectStoreTest extends ObjectStoreContract {
    @TempDir Path directory;

    @Override
    ObjectStore open(String name) {
        return new DirectoryObjectStore(directory.resolve(name));
    }
}
