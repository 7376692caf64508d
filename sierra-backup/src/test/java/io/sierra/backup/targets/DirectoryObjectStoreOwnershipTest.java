package io.sierra.backup.targets;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.FileOwnership;
import io.sierra.storage.io.FileOwnershipTestBase;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** Tests who owns the files that root writes to a backup directory. */
final class DirectoryObjectStoreOwnershipTest extends FileOwnershipTestBase {
    @Test
    void filesElsewhere_getTheOwnerOfTheDataDirectory() throws IOException {
        FileOwnership.setDataDirectory(data);
        try (DirectoryObjectStore target = new DirectoryObjectStore(root.resolve("target"))) {
            assertThat(target.create("log/1", new byte[1])).isTrue();
            target.put("segments/1", Files.createFile(root.resolve("source")));
        }

        assertOwnedByServer(root.resolve("target"));
        assertThat(ownerOf(root)).startsWith("0:");
    }
}
