package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterKeyFileTest {
    @TempDir private Path directory;

    @Test
    void create_newFile_isAccessibleOnlyToItsOwner() throws Exception {
        Path file = directory.resolve("cluster.key");
        ClusterKeyFile.create(file);

        assertThat(ClusterKeyFile.load(file).getProtocol()).isEqualTo("TLSv1.3");
        assertThat(Files.getPosixFilePermissions(file))
                .containsExactlyInAnyOrder(
                        PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
        assertThat(directory).isDirectoryNotContaining(path -> !path.equals(file));
    }

    @Test
    void create_existingFile_throwsWithoutOverwriting() throws Exception {
        Path file = Files.writeString(directory.resolve("cluster.key"), "precious");

        assertThatThrownBy(() -> ClusterKeyFile.create(file))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(file).hasContent("precious");
    }

    @Test
    @SystemTest
    void explain_blamesTheKeyOnlyForARejectedCertificate() throws Exception {
        ClusterKeyFile.create(directory.resolve("own"));
        ClusterKeyFile.create(directory.resolve("other"));
        SSLContext own = ClusterKeyFile.load(directory.resolve("own"));
        SSLContext other = ClusterKeyFile.load(directory.resolve("other"));

        assertThat(explainHandshake(own, other.getServerSocketFactory())).contains("cluster key");
        // A proxy accepts the connection, and closes it because the node behind it has stopped.
        assertThat(explainHandshake(own, ServerSocketFactory.getDefault())).doesNotContain("key");
    }

    private static String explainHandshake(SSLContext own, ServerSocketFactory peer)
            throws IOException {
        InetAddress here = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = peer.createServerSocket(0, 1, here);
                SSLSocket socket =
                        (SSLSocket)
                                own.getSocketFactory().createSocket(here, listener.getLocalPort());
                Socket accepted = listener.accept()) {
            Thread.ofVirtual()
                    .start(() -> {
                        try {
                            var _ = accepted.getInputStream().read();
                            accepted.shutdownOutput();
                        } catch (IOException _) {
                            // The certificate was rejected.
                        }
                    });
            return ClusterKeyFile.explain(
                    catchThrowableOfType(SSLException.class, socket::startHandshake));
        }
    }

    @Test
    void load_invalidFile_throws() throws Exception {
        Path file = Files.writeString(directory.resolve("cluster.key"), "no key");

        assertThatThrownBy(() -> ClusterKeyFile.load(file)).isInstanceOf(IOException.class);
    }
}
