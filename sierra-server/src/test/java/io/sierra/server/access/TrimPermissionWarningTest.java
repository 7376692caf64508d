package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The startup warning about users who may trim but not erase. */
final class TrimPermissionWarningTest {
    private static final List<String> USERS =
            List.of(
                    "both +@all -eerase",
                    "denied +@all -@erase",
                    "eraser +@all",
                    "redis +@all -eerase -etrim");

    private final FakeNode node = new FakeNode();
    private final Logger logger = (Logger) LoggerFactory.getLogger(TrimPermissionWarning.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void captureLog() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void close() {
        logger.detachAppender(log);
        node.close();
    }

    private void assertWarnsAtStartup(AccessControlOptions options) throws IOException {
        try (AccessControl access =
                new AccessControl(
                        node,
                        options,
                        /* readsLocally= */ false,
                        CommandTable.load(),
                        new StateMemoryBudget(Long.MAX_VALUE))) {
            assertThat(access.areUsersLoaded()).isTrue();
        }
        assertThat(log.list)
                .extracting(event -> event.getFormattedMessage().split(";", 2)[0])
                .containsExactly(
                        "user both is denied eerase but can delete events with etrim and xtrim",
                        "user redis is denied eerase but can delete events with xtrim");
    }

    @Test
    void startup_withUsersFile_warnsAboutUsersWhoCanTrim(@TempDir Path directory)
            throws IOException {
        Path file = directory.resolve("users.acl");
        Files.write(file, USERS.stream().map(user -> "user " + user).toList());

        assertWarnsAtStartup(new AccessControlOptions(null, file, null, /* isProtected= */ false));
    }

    @Test
    void startup_withStoredUsers_warnsAboutUsersWhoCanTrim() throws Exception {
        try (AccessControl access =
                new AccessControl(
                        node,
                        AccessControlOptions.OPEN,
                        /* readsLocally= */ false,
                        CommandTable.load(),
                        new StateMemoryBudget(Long.MAX_VALUE))) {
            for (String user : USERS) {
                String[] words = user.split(" ", -1);
                access.setUser(
                        words[0], Stream.of(words).skip(1).map(w -> w.getBytes(UTF_8)).toList());
            }
        }

        assertWarnsAtStartup(AccessControlOptions.OPEN);
    }
}
