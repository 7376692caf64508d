package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class FileOwnershipTest extends FileOwnershipTestBase {
    @Test
    void newFiles_getTheOwnerOfTheirDirectory_butLinkTargetsDoNot() throws IOException {
        try (Device device = FileDevice.open(data.resolve("new/store"))) {
            device.lock();
            device.createDirectories("a/b");
            device.create("a/b/file").close();
            device.createLink("a/link", root.toString());
        }

        assertOwnedByServer(data);
        assertThat(ownerOf(root)).startsWith("0:");
    }
}
