package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the stream and file stores for users, and protected mode. */
final class AccessTest {
    private final FakeNode node = new FakeNode();
    @TempDir Path directory;

    @AfterEach
    void close() {
        node.close();
    }

    private Access open(AccessOptions options) throws IOException {
        return Access.open(node, options, CommandTable.load());
    }

    private static List<byte[]> rules(String... rules) {
        return Stream.of(rules).map(rule -> rule.getBytes(UTF_8)).toList();
    }

    private static List<String> names(Access access) {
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
        try (Access access = open(new AccessOptions(null, null, null, isProtected))) {
            assertThat(
                            access.trusts(
                                    new InetSocketAddress(client, 50_000),
                                    new InetSocketAddress(server, 9090)))
                    .isEqualTo(isTrusted);
        }
    }

    @Test
    void userChange_isVisibleOnAllNodesAndAfterRestart() throws Exception {
        try (Access one = open(AccessOptions.OPEN);
                Access other = open(AccessOptions.OPEN)) {
            one.change("alice", rules("on", "~order-*", "+@read"));
            one.change("bob", rules("on"));
            await(() -> names(other).equals(List.of("alice", "bob", "default")));

            other.change("alice", rules("+eappend"));
            assertThat(other.delete("bob")).isTrue();
            assertThat(other.delete("bob")).isFalse();
            await(() -> names(one).equals(List.of("alice", "default")));
            one.change("alice", rules("~cart-*"));
        }
        try (Access later = open(AccessOptions.OPEN)) {
            assertThat(Objects.requireNonNull(later.accounts().find("alice")).user().line())
                    .isEqualTo("user alice on ~order-* ~cart-* &* -@all +@read +eappend");
        }
    }

    @Test
    void change_defaultUser_keepsConfiguredPassword() throws Exception {
        try (Access access = open(new AccessOptions("secret", null, null, false))) {
            assertThat(access.accounts().everybody().user().isOpen()).isFalse();
            access.change("default", rules("-@admin"));
            assertThat(access.accounts().everybody().user().mayRun("acl|setuser")).isFalse();
            assertThatExceptionOfType(RuleException.class)
                    .isThrownBy(() -> access.change("default", rules("nopass")))
                    .withMessageContaining("access.password");
            assertThat(access.accounts().everybody().user().isOpen()).isFalse();
        }
    }

    /** A cluster node may hold no replica of {@code $users}, or an outdated replica. */
    @Test
    void open_withoutLeader_loadsUsersOnceLeaderResponds() throws Exception {
        Path copy = directory.resolve("users.acl");
        AccessOptions options = new AccessOptions(null, null, copy, false);
        AtomicBoolean answers = new AtomicBoolean();
        try (Access first = open(AccessOptions.OPEN)) {
            first.change("alice", rules("on"));
        }
        node.follow((receiver, partition) -> {
            if (answers.get()) {
                receiver.found(node.reader().watermark(partition), null);
            } else {
                receiver.found(0, new Failure.NoLeader(partition));
            }
        });
        try (Access access = open(options)) {
            assertThat(access.awaitUsers(50)).isFalse();
            answers.set(true);
            assertThat(access.awaitUsers(20_000)).isTrue();
            assertThat(names(access)).containsExactly("alice", "default");
        }
        assertThat(copy).content().contains("user alice on ");
        answers.set(false);
        try (Access withCopy = open(options)) {
            assertThat(withCopy.areUsersKnown()).isTrue();
            assertThat(names(withCopy)).containsExactly("alice", "default");
        }
    }

    @Test
    void open_staleCacheFile_isUsedUntilLeaderResponds() throws Exception {
        AccessOptions options =
                new AccessOptions(null, null, directory.resolve("users.acl"), false);
        AtomicBoolean answers = new AtomicBoolean();
        try (Access other = open(AccessOptions.OPEN)) {
            other.change("alice", rules("on"));
            open(options).close();
            node.follow((receiver, partition) ->
                    receiver.found(
                            node.reader().watermark(partition),
                            answers.get() ? null : new Failure.NoLeader(partition)));
            assertThat(other.delete("alice")).isTrue();
            other.change("bob", rules("on"));
            try (Access late = open(options)) {
                assertThat(late.areUsersKnown()).isTrue();
                assertThat(names(late)).containsExactly("alice", "default");
                answers.set(true);
                await(() -> names(late).equals(List.of("bob", "default")));
                other.change("carol", rules("on"));
                await(() -> names(late).equals(List.of("bob", "carol", "default")));
            }
        }
    }

    @Test
    void usersFile_isSavedAndReloaded() throws Exception {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "user alice on nopass ~a +@read\n");
        try (Access access = open(new AccessOptions(null, file, null, false))) {
            access.change("bob", rules("on", "+get"));
            assertThat(file).content().doesNotContain("bob");
            access.save();
            assertThat(file)
                    .content()
                    .isEqualTo(
                            """
                            user alice on nopass ~a &* -@all +@read
                            user bob on &* -@all +get
                            user default on nopass ~* &* +@all
                            """);

            Files.writeString(file, "user default on maybe\n");
            assertThatExceptionOfType(RuleException.class)
                    .isThrownBy(access::load)
                    .withMessageContaining("users.acl: line 1: ");
            assertThat(names(access)).containsExactly("alice", "bob", "default");

            Files.writeString(file, "");
            access.load();
            assertThat(names(access)).containsExactly("default");
        }
    }

    @Test
    void open_missingUsersFile_throws() {
        Path file = directory.resolve("nosuch.acl");

        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> open(new AccessOptions(null, file, null, false)))
                .withMessage("cannot read the users file: no such file: " + file);
    }
}
