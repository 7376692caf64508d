package io.sierra.storage.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.storage.backup.internal.DirectoryObjectStore;
import io.sierra.storage.io.internal.FileOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileOwnershipTest {
    private @TempDir Path root;
    private Path data;

    @BeforeEach
    void createDataDirectory() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        data = Files.createDirectory(root.resolve("data"));
        Files.setAttribute(data, "unix:uid", 1234);
        Files.setAttribute(data, "unix:gid", 5678);
    }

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

    @Test
    void filesElsewhere_getTheOwnerOfTheDataDirectory() throws IOException {
        FileOwnership.useDataDirectory(data);
        try (DirectoryObjectStore target = new DirectoryObjectStore(root.resolve("target"))) {
            assertThat(target.create("log/1", new byte[1])).isTrue();
            target.put("segments/1", Files.createFile(root.resolve("source")));
        }

        assertOwnedByServer(root.resolve("target"));
        assertThat(ownerOf(root)).startsWith("0:");
    }

    private static void assertOwnedByServer(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                assertThat(ownerOf(file)).as("%s", file).isEqualTo("1234:5678");
            }
        }
    }

    private static String ownerOf(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS)
                + ":"
                + Files.getAttribute(file, "unix:gid", NOFOLLOW_LINKS);
    }
}
