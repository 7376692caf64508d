package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.PasswordVerifier.Outcome;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SampledTest;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests password verification for clients that share one address. */
@SampledTest
@IntegrationTest
final class PasswordVerifierTest {
    private final AccountRegistry accounts =
            new AccountRegistry(User.blank(User.DEFAULT), new StateMemoryBudget(Long.MAX_VALUE));
    private final PasswordVerifier logins = new PasswordVerifier(accounts);

    @AfterEach
    void close() {
        logins.close();
    }

    private void setPassword(String name, String password) {
        User user = User.blank(name).withEnabled(true).withPassword(password.getBytes(UTF_8));
        accounts.replace(Map.of(User.DEFAULT, User.blank(User.DEFAULT), name, user));
    }

    private Outcome logIn(String name, String password) throws Exception {
        return attempt(name, password).get(2, TimeUnit.MINUTES);
    }

    private CompletableFuture<Outcome> attempt(String name, String password) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        logins.check(
                InetAddress.getLoopbackAddress(),
                name,
                password.getBytes(UTF_8),
                outcome::complete);
        return outcome;
    }

    /** A counted attempt completes later, on the thread that hashes passwords. */
    @Test
    void check_repeatedWrongPassword_countsAsOneAttempt() throws Exception {
        for (String name : List.of("größe", "客户")) {
            setPassword(name, "new");
            assertThat(logIn(name, "old")).isEqualTo(new Outcome.Rejected());
            for (int i = 0; i < 100; i++) {
                assertThat(attempt(name, "old")).isCompletedWithValue(new Outcome.Rejected());
            }
            assertThat(logIn(name, "new")).isInstanceOf(Outcome.LoggedIn.class);
        }
    }

    @Test
    void check_afterPasswordChange_acceptsPreviouslyRejectedPassword() throws Exception {
        assertThat(logIn("alice", "later")).isEqualTo(new Outcome.Rejected());
        setPassword("alice", "first");
        assertThat(logIn("alice", "later")).isEqualTo(new Outcome.Rejected());
        setPassword("alice", "later");

        assertThat(logIn("alice", "later")).isInstanceOf(Outcome.LoggedIn.class);
        assertThat(logIn("alice", "first")).isEqualTo(new Outcome.Rejected());
    }
}
