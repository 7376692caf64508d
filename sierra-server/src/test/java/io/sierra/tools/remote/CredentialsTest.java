package io.sierra.tools.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.RealServer;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CredentialsTest {
    @Test
    void connect_toServerWithPassword_requiresCredentials() throws Exception {
        try (RealServer server =
                new RealServer(
                        s -> s.access = new AccessControlOptions("secret", null, null, true))) {
            HostAndPort address = new HostAndPort("127.0.0.1", server.address().getPort());
            Credentials right = Credentials.of(null, Map.of("REDISCLI_AUTH", "secret"));
            try (RespClient client = new RespClient(new RemoteServer(address, right, null))) {
                assertThat(client.partitionCount()).isPositive();
            }
            assertThatExceptionOfType(IOException.class)
                    .isThrownBy(
                            () -> new RespClient(new RemoteServer(address, Credentials.NONE, null)))
                    .withMessageStartingWith(
                            "NOAUTH the server requires a password: set REDISCLI_AUTH");
            assertThatExceptionOfType(CommandFailedException.class)
                    .isThrownBy(() ->
                            new ReconnectingClient(
                                    new RemoteServer(address, Credentials.NONE, null),
                                    Duration.ZERO))
                    .withMessageStartingWith(
                            address
                                    + " rejected the request: NOAUTH the server requires a"
                                    + " password");
        }
    }

    /** SIERRA_ACCESS_PASSWORD is the password of the default user. */
    @Test
    void serverPasswordVariable_appliesOnlyToDefaultUser() {
        Map<String, String> environment = Map.of("SIERRA_ACCESS_PASSWORD", "secret");

        assertThat(Credentials.of(null, environment).hello())
                .containsExactly("HELLO", "3", "AUTH", "default", "secret");
        assertThat(Credentials.of("alice", environment).hello())
                .containsExactly("HELLO", "3", "AUTH", "alice", "");
        assertThat(Credentials.of(null, Map.of()).hello()).containsExactly("HELLO", "3");
        assertThat(Credentials.of(null, environment)).asString().doesNotContain("secret");
    }
}
