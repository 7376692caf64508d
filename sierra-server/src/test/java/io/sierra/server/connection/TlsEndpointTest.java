package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.IntegrationTest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class TlsEndpointTest {
    private static final InetSocketAddress ADDRESS = at("127.0.0.1", 0);
    private static final InetSocketAddress LOCAL = at("127.0.0.1", 50_000);
    private static final InetSocketAddress REMOTE = at("192.0.2.1", 50_000);
    private static final InetAddress ANY = InetAddress.ofLiteral("0.0.0.0");

    @TempDir private Path directory;

    @Test
    void tlsOnlyServer_acceptsLocalPlaintext_unlessClientCertificatesAreRequired()
            throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "server");

        try (TlsContext context = context(identity, null)) {
            TlsEndpoint withPlaintext = new TlsEndpoint(ADDRESS, /* isOnly= */ false, context);
            assertThat(withPlaintext.rejectionWithout(REMOTE, ANY)).isNull();
            TlsEndpoint only = new TlsEndpoint(ADDRESS, /* isOnly= */ true, context);
            assertThat(only.rejectionWithout(LOCAL, ANY)).isNull();
            assertThat(only.rejectionWithout(REMOTE, ANY)).startsWith("DENIED ");
        }
        try (TlsContext context = context(identity, identity.certificate())) {
            TlsEndpoint only = new TlsEndpoint(ADDRESS, /* isOnly= */ true, context);
            assertThat(only.rejectionWithout(LOCAL, ANY))
                    .startsWith("DENIED this server requires client certificates");
        }
    }

    @Test
    void plaintextPortOnLoopback_admitsOnlyLocalConsoles() throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "server");

        try (TlsContext context = context(identity, identity.certificate())) {
            TlsEndpoint endpoint = new TlsEndpoint(ADDRESS, /* isOnly= */ false, context);
            assertThat(endpoint.rejectionWithout(LOCAL, ADDRESS.getAddress())).isNull();
            assertThat(endpoint.rejectionWithout(REMOTE, ADDRESS.getAddress()))
                    .startsWith("DENIED ");
        }
    }

    private static InetSocketAddress at(String address, int port) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), port);
    }

    private static TlsContext context(TestTlsIdentity identity, @Nullable Path clientAuthorities)
            throws Exception {
        return TlsContext.of(
                new TlsFiles(identity.certificate(), identity.key(), null, clientAuthorities));
    }
}
