package io.sierra.server.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControl;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.access.AclRuleException;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests logins of users without a password in protected mode. */
final class ClientPermissionsTest {
    private static final InetSocketAddress SERVER = new InetSocketAddress("10.0.0.1", 9090);
    private static final String SAME_MACHINE = "10.0.0.1";
    private static final String OTHER_MACHINE = "10.0.0.2";

    private final FakeNode node = new FakeNode();

    @SuppressWarnings("NullAway.Init") // initialized by open()
    private AccessControl access;

    @BeforeEach
    void open() throws IOException, AclRuleException {
        access =
                new AccessControl(
                        node,
                        new AccessControlOptions(null, null, null, /* isProtected= */ true),
                        /* readsLocally= */ false,
                        CommandTable.load(),
                        new StateMemoryBudget(Long.MAX_VALUE));
        change("guest", "on", "nopass");
    }

    @AfterEach
    void close() {
        access.close();
        node.close();
    }

    private void change(String user, String... rules) throws AclRuleException {
        access.setUser(user, Stream.of(rules).map(rule -> rule.getBytes(UTF_8)).toList());
    }

    private boolean canLogIn(String user, String machine) {
        return new ClientPermissions(
                        access, new InetSocketAddress(machine, 50_000), SERVER, () -> {})
                .mayLogInAs(Objects.requireNonNull(access.accounts().find(user)));
    }

    @Test
    void defaultUserWithoutPassword_onlyLocalClientsCanLogIn() {
        assertThat(canLogIn("guest", SAME_MACHINE)).isTrue();
        assertThat(canLogIn("guest", OTHER_MACHINE)).isFalse();
        assertThat(canLogIn("default", OTHER_MACHINE)).isFalse();
    }

    @Test
    void passwordlessUsers_canLogInRemotely_ifDefaultUserIsSecured() throws Exception {
        change("default", ">secret");
        assertThat(canLogIn("guest", OTHER_MACHINE)).isTrue();
        change("default", "nopass", "off");
        assertThat(canLogIn("guest", OTHER_MACHINE)).isTrue();
        change("default", "on");
        assertThat(canLogIn("guest", OTHER_MACHINE)).isFalse();
    }
}
