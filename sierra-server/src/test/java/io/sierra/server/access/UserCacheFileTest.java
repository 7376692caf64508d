package io.sierra.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.spec.CommandTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UserCacheFileTest {
    @TempDir Path directory;

    private Path file() {
        return directory.resolve("users.acl");
    }

    private UserCacheFile cache() {
        return new UserCacheFile(
                file(), new AclFileFormat(new AclCommandCatalog(CommandTable.load())));
    }

    @Test
    void read_truncatedFile_isRejected() throws IOException {
        UserCacheFile cache = cache();
        Map<String, User> users =
                Map.of(User.DEFAULT, User.blank(User.DEFAULT), "alice", User.blank("alice"));
        cache.write(new UserList(users, /* isLoginRequired= */ true, 12));
        byte[] intact = Files.readAllBytes(file());
        UserList list = cache.read().orElseThrow();
        assertThat(list.users()).containsOnlyKeys(User.DEFAULT, "alice");
        assertThat(list.isLoginRequired()).isTrue();
        assertThat(list.version()).isEqualTo(12);

        for (int length = 0; length < intact.length; length++) {
            Files.write(file(), Arrays.copyOf(intact, length));
            assertThat(cache.read()).isEmpty();
        }
    }

    @Test
    void write_failure_leavesNoOutdatedList() throws IOException {
        Path file = directory.resolve("u".repeat(250)); // too long for the temporary file
        Files.writeString(file, "# Cached copy of the user accounts.\nuser default on nopass\n");
        UserCacheFile cache =
                new UserCacheFile(
                        file, new AclFileFormat(new AclCommandCatalog(CommandTable.load())));

        cache.write(cache.read().orElseThrow().withLoginRequired());

        assertThat(cache.read()).isEmpty();
    }

    @Test
    void read_fileOfAnEarlierRelease_isAccepted() throws IOException {
        Files.writeString(file(), "# Cached copy of the user accounts.\nuser default off\n");

        UserList list = cache().read().orElseThrow();

        assertThat(list.storedDefault().isOn()).isFalse();
        assertThat(list.isLoginRequired()).isFalse();
        assertThat(list.version()).isZero();
    }
}
