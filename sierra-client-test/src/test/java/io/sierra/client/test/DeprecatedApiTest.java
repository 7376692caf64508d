package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Jackson3Codec;
import io.sierra.client.SierraClient;
import io.sierra.client.Transactions;
import io.sierra.client.UnavailableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that each deprecated name behaves like its replacement. */
@SuppressWarnings("deprecation")
class DeprecatedApiTest {
    @Test
    @Timeout(10) // shorter than the default timeout
    void timeoutAndItsDeprecatedAlias_bothLimitConnectTime() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                FaultyProxy proxy =
                        new FaultyProxy((InetSocketAddress) listener.getLocalSocketAddress())) {
            proxy.setDown(true);
            Duration timeout = Duration.ofMillis(50);
            assertThatThrownBy(
                            SierraClient.builder().nodes(proxy.address()).timeout(timeout)::connect)
                    .isInstanceOf(UnavailableException.class);
            assertThatThrownBy(
                            SierraClient.builder().nodes(proxy.address()).patience(timeout)
                                    ::connect)
                    .isInstanceOf(UnavailableException.class);
        }
    }

    @Test
    void usualMapper_writesLikeDefaultMapper() {
        assertThat(Jackson3Codec.usualMapper().build().writeValueAsString(Instant.EPOCH))
                .isEqualTo(Jackson3Codec.defaultMapper().build().writeValueAsString(Instant.EPOCH))
                .isEqualTo("\"1970-01-01T00:00:00Z\"");
    }

    @Test
    void usualIsolation_equalsDefaultIsolation() {
        assertThat(Transactions.USUAL_ISOLATION).isEqualTo(Transactions.DEFAULT_ISOLATION);
    }

    @Test
    void thenRefused_assertsLikeThenRejected() {
        var result = Scenario.of(OrderFixture.RULES).when(new OrderFixture.Pay("p"));
        result.thenRefused(IllegalStateException.class, "nothing to pay");
        assertThatThrownBy(() -> result.thenRefused(IllegalStateException.class, "other text"))
                .isInstanceOf(AssertionError.class);
    }
}
