package io.sierra.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UserCacheFileTest {
    @TempDir Path directory;

    @Test
    void read_truncatedFile_isRejected() throws IOException {
        Path file = directory.resolve("users.acl");
        UserCacheFile.write(file, List.of(User.blank(User.DEFAULT), User.blank("alice")));
        byte[] intact = Files.readAllBytes(file);
        assertThat(UserCacheFile.read(file)).contains("user alice ");

        for (int length = 0; length < intact.length; length++) {
            Files.write(file, Arrays.copyOf(intact, length));
            assertThatIOException().isThrownBy(() -> UserCacheFile.read(file));
        }
    }

    @Test
    void read_fileOfAnEarlierRelease_isAccepted() throws IOException {
        String text = "# Cached copy of the user accounts.\nuser default off\n";

        assertThat(UserCacheFile.read(Files.writeString(directory.resolve("users.acl"), text)))
                .isEqualTo(text);
    }
}
