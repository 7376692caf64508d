package io.sierra.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class ProtectedModeTest {
    private static final ProtectedMode IN_CONTAINER =
            new ProtectedMode(/* isOn= */ true, /* isInContainer= */ true);

    @Test
    void container_trustsOnlyLoopback() {
        InetSocketAddress own = new InetSocketAddress(InetAddress.ofLiteral("10.0.2.100"), 9090);
        InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9090);

        assertThat(IN_CONTAINER.trusts(own, own)).isFalse();
        assertThat(IN_CONTAINER.trusts(loopback, loopback)).isTrue();
    }

    @Test
    void denialInAContainer_endsWithTheCommandOfTheManual() throws IOException {
        String denial = IN_CONTAINER.denialMessage();

        assertThat(Files.readAllLines(Path.of("../docker/README.md")))
                .contains(denial.substring(denial.indexOf("docker run")));
    }
}
