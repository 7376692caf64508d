package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.cluster.health.UserListTracker;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the stream and file stores for users, and protected mode. */
final class AccessControlTest {
    private final FakeNode node = new FakeNode();
    @TempDir Path directory;

    @AfterEach
    void close() {
        node.close();
    }

    private AccessControl open(AccessControlOptions options) throws IOException {
        return new AccessControl(
                node,
                options,
                /* readsLocally= */ false,
                CommandTable.load(),
                new StateMemoryBudget(Long.MAX_VALUE));
    }

    private static List<byte[]> rules(String... rules) {
        return Stream.of(rules).map(rule -> rule.getBytes(UTF_8)).toList();
    }

    private static List<String> names(AccessControl access) {
        return access.accounts().all().stream().map(Account::name).toList();
    }

    private static void await(BooleanSupplier condition) throws Exception {
        long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - end).as("nanos beyond the limit").isNegative();
            Thread.sleep(5);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "true, 127.0.0.1, 127.0.0.1, true",
        "true, 127.0.0.9, 127.0.0.1, true",
        "true, ::1, ::1, true",
        "true, 10.0.0.1, 10.0.0.1, true",
        "true, 10.0.0.2, 10.0.0.1, false",
        "false, 10.0.0.2, 10.0.0.1, true"
    })
    void protectedMode_trustsOnlyLocalClients(
            boolean isProtected, String client, String server, boolean isTrusted) throws Exception {
        try (AccessControl access = open(new AccessControlOptions(null, null, null, isProtected))) {
            assertThat(
                            access.protectedMode()
                                    .trusts(
                                            new InetSocketAddress(client, 50_000),
                                            new InetSocketAddress(server, 9090)))
                    .isEqualTo(isTrusted);
        }
    }

    @Test
    void userChange_isVisibleOnAllNodesAndAfterRestart() throws Exception {
        try (AccessControl one = open(AccessControlOptions.OPEN);
                AccessControl other = open(AccessControlOptions.OPEN)) {
            one.setUser("alice", rules("on", "~order-*", "+@read"));
            one.setUser("bob", rules("on"));
            await(() -> names(other).equals(List.of("alice", "bob", "default")));

            other.setUser("alice", rules("+eappend"));
            assertThat(other.deleteUser("bob")).isTrue();
            assertThat(other.deleteUser("bob")).isFalse();
            await(() -> names(one).equals(List.of("alice", "default")));
            one.setUser("alice", rules("~cart-*"));
        }
        try (AccessControl later = open(AccessControlOptions.OPEN)) {
            assertThat(Objects.requireNonNull(later.accounts().find("alice")).user().toAclLine())
                    .isEqualTo("user alice on ~order-* ~cart-* &* -@all +@read +eappend");
        }
    }

    @Test
    void change_defaultUser_keepsConfiguredPassword() throws Exception {
        try (AccessControl access = open(new AccessControlOptions("secret", null, null, false))) {
            assertThat(access.accounts().defaultAccount().user().allowsPasswordlessLogin())
                    .isFalse();
            access.setUser("default", rules("-@admin"));
            assertThat(access.accounts().defaultAccount().user().mayRun("acl|setuser")).isFalse();
            assertThatExceptionOfType(AclRuleException.class)
                    .isThrownBy(() -> access.setUser("default", rules(">other")))
                    .withMessageContaining("access.password");
            assertThat(access.accounts().defaultAccount().user().allowsPasswordlessLogin())
                    .isFalse();
        }
    }

    /** A cluster node may hold no replica of {@code $users}, or an outdated replica. */
    @Test
    void open_withoutLeader_loadsUsersOnceLeaderResponds() throws Exception {
        Path copy = directory.resolve("users.acl");
        AccessControlOptions options = new AccessControlOptions(null, null, copy, false);
        AtomicBoolean answers = new AtomicBoolean();
        try (AccessControl first = open(AccessControlOptions.OPEN)) {
            first.setUser("alice", rules("on"));
        }
        node.follow((receiver, partition) -> {
            if (answers.get()) {
                receiver.onResult(node.reader().watermark(partition), null);
            } else {
                receiver.onResult(0, new Failure.NoLeader(partition));
            }
        });
        try (AccessControl access = open(options)) {
            assertThat(access.awaitUsers(50)).isFalse();
            answers.set(true);
            assertThat(access.awaitUsers(20_000)).isTrue();
            assertThat(names(access)).containsExactly("alice", "default");
        }
        assertThat(copy).content().contains("user alice on ");
        answers.set(false);
        try (AccessControl withCopy = open(options)) {
            assertThat(withCopy.areUsersLoaded()).isTrue();
            assertThat(names(withCopy)).containsExactly("alice", "default");
        }
    }

    @Test
    void open_staleCacheFile_isUsedUntilLeaderResponds() throws Exception {
        AccessControlOptions options =
                new AccessControlOptions(null, null, directory.resolve("users.acl"), false);
        AtomicBoolean answers = new AtomicBoolean();
        try (AccessControl other = open(AccessControlOptions.OPEN)) {
            other.setUser("alice", rules("on"));
            open(options).close();
            assertThat(other.deleteUser("alice")).isTrue();
            other.setUser("bob", rules("on"));
            node.follow((receiver, partition) ->
                    receiver.onResult(
                            node.reader().watermark(partition),
                            answers.get() ? null : new Failure.NoLeader(partition)));
            try (AccessControl late = open(options)) {
                assertThat(late.areUsersLoaded()).isTrue();
                assertThat(names(late)).containsExactly("alice", "default");
                answers.set(true);
                await(() -> names(late).equals(List.of("bob", "default")));
                other.setUser("carol", rules("on"));
                await(() -> names(late).equals(List.of("bob", "carol", "default")));
            }
        }
    }

    @Test
    void open_cacheFileWithoutLogin_admitsNoClientUntilLeaderResponds() throws Exception {
        AccessControlOptions options =
                new AccessControlOptions(null, null, directory.resolve("users.acl"), false);
        open(options).close();
        open(new AccessControlOptions("secret", null, null, false)).close();
        AtomicBoolean answers = new AtomicBoolean();
        node.follow((receiver, partition) ->
                receiver.onResult(
                        node.reader().watermark(partition),
                        answers.get() ? null : new Failure.NoLeader(partition)));
        node.join().userListTracker =
                new UserListTracker(
                        0,
                        () -> Set.of(0, 1, 2),
                        _ -> true,
                        () -> {},
                        Duration.ofHours(1),
                        () -> 0);

        try (AccessControl late = open(options)) {
            assertThat(late.isUserConfirmationPending()).isTrue();
            answers.set(true);
            await(() -> !late.isUserConfirmationPending());

            assertThat(late.accounts().defaultAccount().user().allowsPasswordlessLogin()).isFalse();
        }
    }

    @Test
    void usersFile_isSavedAndReloaded() throws Exception {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "user alice on nopass ~a +@read\n");
        try (AccessControl access = open(new AccessControlOptions(null, file, null, false))) {
            access.setUser("bob", rules("on", "+get"));
            assertThat(file).content().doesNotContain("bob");
            access.saveUsersFile();
            assertThat(file)
                    .content()
                    .isEqualTo(
                            """
                            user alice on nopass ~a &* -@all +@read
                            user bob on &* -@all +get
                            user default on nopass ~* &* +@all
                            """);

            Files.writeString(file, "user default on maybe\n");
            assertThatExceptionOfType(AclRuleException.class)
                    .isThrownBy(access::loadUsersFile)
                    .withMessageContaining("users.acl: line 1: ");
            assertThat(names(access)).containsExactly("alice", "bob", "default");

            Files.writeString(file, "");
            access.loadUsersFile();
            assertThat(names(access)).containsExactly("default");
        }
    }

    @Test
    void open_usersFileInUtf16_throws() throws IOException {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "user default off\n", StandardCharsets.UTF_16LE);

        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> open(new AccessControlOptions(null, file, null, false)))
                .withMessageEndingWith(file + " is not UTF-8 in line 1: save it as UTF-8");
    }

    @Test
    void open_missingUsersFile_throws() {
        Path file = directory.resolve("nosuch.acl");

        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> open(new AccessControlOptions(null, file, null, false)))
                .withMessage("cannot read the users file: no such file: " + file);
    }
}
