package io.sierra.storage.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A data directory that belongs to the server's user, for tests that run as root. */
public abstract class FileOwnershipTestBase {
    protected @TempDir Path root;
    protected Path data;

    @BeforeEach
    protected void createDataDirectory() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        data = Files.createDirectory(root.resolve("data"));
        Files.setAttribute(data, "unix:uid", 1234);
        Files.setAttribute(data, "unix:gid", 5678);
    }

    protected static void assertOwnedByServer(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                assertThat(ownerOf(file)).as("%s", file).isEqualTo("1234:5678");
            }
        }
    }

    protected static String ownerOf(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS)
                + ":"
                + Files.getAttribute(file, "unix:gid", NOFOLLOW_LINKS);
    }
}
