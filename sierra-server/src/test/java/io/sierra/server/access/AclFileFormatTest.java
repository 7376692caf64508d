package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.spec.CommandTable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class AclFileFormatTest {
    /** The SHA-256 of "secret", computed by sha256sum. */
    private static final String HASH =
            "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";

    private static final AclCommandCatalog COMMANDS = new AclCommandCatalog(CommandTable.load());

    private final AclFileFormat lines = new AclFileFormat(COMMANDS);

    private User user(String rules) throws AclRuleException {
        return lines.parseLine("user alice " + rules);
    }

    @Test
    void parse_redis7AclFile_succeeds() throws Exception {
        Map<String, User> users =
                lines.parse(
                        """
                        user default off nopass sanitize-payload ~* &* +@all

                        user alice on sanitize-payload #%s ~order-* resetchannels -@all +@read
                        """
                                .formatted(HASH));

        assertThat(users.keySet()).containsExactly("default", "alice");
        assertThat(users.get("default")).returns(false, User::allowsPasswordlessLogin);
        User alice = Objects.requireNonNull(users.get("alice"));
        assertThat(alice.passwords())
                .singleElement()
                .matches(hash -> hash.matches(bytes("secret")));
        assertThat(alice.passwords())
                .singleElement()
                .matches(hash -> !hash.matches(bytes("Secret")));
        assertThat(alice.maySubscribeToChannel(bytes("sierra:all"))).isFalse();
        assertThat(alice.toAclLine())
                .isEqualTo("user alice on #" + HASH + " ~order-* resetchannels -@all +@read");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "+@all;                    on ~* &* +@all; eappend escan acl|setuser client|kill",
                "+@read -@write;           -@all +@read -@write; escan eget eread esub eack"
                        + " subscribe get",
                "+@all -@admin;            +@all -@admin; eappend escan client|setname"
                        + " command|docs",
                "+client|list +ESCAN;      -@all +client|list +escan; client|list escan",
                "+client -client|kill;     -@all +client -client|kill; client|list client|id",
                "+@write -emappend;        -@all +@write -emappend; eappend",
                "+@all -@all +ping;        -@all +ping; ping",
                "+get -get +get;           -@all +get; get",
                "allcommands nocommands;   -@all; ''"
            })
    void commandRules_applyFromLeftToRight(String rules, String text, String allowed)
            throws Exception {
        User user = user(rules);

        assertThat(text).endsWith(user.commandAclRules());
        for (String command : List.of(allowed.split(" ", -1))) {
            assertThat(command.isEmpty() || user.mayRun(command)).as(command).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "+@read, eappend",
        "+@read, acl|setuser",
        "+@write, escan",
        "+@all -@admin, acl|setuser",
        "+@all -@admin, client|kill",
        "+@all -@admin, slowlog|get",
        "+@all -@read, subscribe",
        "+client|list, client|kill",
        "+@all -eappend, eappend"
    })
    void commandNotGrantedByRules_isDenied(String rules, String rejected) throws Exception {
        assertThat(user(rules).mayRun(rejected)).isFalse();
    }

    @Test
    void streamPatterns_grantReadAndWriteSeparately() throws Exception {
        User user = user("~order-* %R~audit %W~inbox-?");

        assertThat(seenBy(user, "order-1", "order", "audit", "inbox-1"))
                .containsExactly("order-1", "audit");
        assertThat(
                        Stream.of("order-1", "order", "audit", "inbox-1")
                                .filter(name -> user.mayAppendTo(StreamId.of(name))))
                .containsExactly("order-1", "inbox-1");
    }

    private static List<String> seenBy(User user, String... streams) {
        return Stream.of(streams).filter(name -> user.mayRead(StreamId.of(name))).toList();
    }

    /** {@code $users} holds all password hashes, and an append to it changes permissions. */
    @Test
    void usersStream_isAccessibleOnlyToAdministrators() throws Exception {
        assertThat(seenBy(user("~* +@all -@admin"), "$users", "$use")).containsExactly("$use");
        assertThat(user("~* +@all -@admin").mayAppendTo(UserStream.ID)).isFalse();
        assertThat(seenBy(user("~* +@admin"), "$users")).containsExactly("$users");
        assertThat(seenBy(user("~order-* +@all"), "$users")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "on nopass ~* &* +@all",
                "off ~a %R~b %W~c &sierra:* -@all +@read",
                "on #2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b resetchannels"
                        + " -@all"
            })
    void formattedUser_roundTrips(String rules) throws Exception {
        assertThat(user(rules).toAclLine()).isEqualTo("user alice " + rules);
        assertThat(lines.parseLine(user(rules).toAclLine()).toAclLine())
                .isEqualTo("user alice " + rules);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "user alice +nosuch; line 2: Error in ACL SETUSER modifier '+nosuch': Unknown"
                        + " command",
                "user alice +@nosuch; line 2: Error in ACL SETUSER modifier '+@nosuch': Unknown"
                        + " command",
                "user alice maybe; line 2: Error in ACL SETUSER modifier 'maybe': Syntax error",
                "user alice #abc; line 2: Error in ACL SETUSER modifier '#abc': The provided"
                        + " password",
                "user alice %X~a; line 2: Error in ACL SETUSER modifier '%X~a': Syntax error",
                "user alice ~* ~a; line 2: Error in ACL SETUSER modifier '~a': Adding a pattern"
                        + " after",
                "user alice (+get ~a); line 2: Error in ACL SETUSER modifier '(+get': Selectors",
                "alice on; line 2: the line must begin with 'user <name>'",
                "user default on; line 2: user default is defined twice"
            })
    void parse_invalidLine_reportsLineNumberAndReason(String line, String problem) {
        assertThatExceptionOfType(AclRuleException.class)
                .isThrownBy(() -> lines.parse(String.join("\n", "user default on nopass", line)))
                .withMessageStartingWith(problem);
    }

    /** Error messages end up in logs. */
    @Test
    void parse_invalidPasswordRule_redactsPassword() {
        assertThatExceptionOfType(AclRuleException.class)
                .isThrownBy(() -> user("<secret"))
                .withMessageContaining("'<'")
                .withMessageNotContaining("secret");
        assertThatExceptionOfType(AclRuleException.class)
                .isThrownBy(() -> user(">my secret"))
                .withMessageContaining("'...': Syntax error")
                .withMessageNotContaining("secret");
    }
}
