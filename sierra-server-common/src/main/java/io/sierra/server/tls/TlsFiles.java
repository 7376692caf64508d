package io.sierra.server.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The paths of the server's TLS files.
 *
 * @param certificate a PEM certificate chain, leaf first, or a PKCS#12 file
 * @param key a PEM private key; null if the key is in the certificate file
 * @param passwordFile file whose first line decrypts the key; null if the key is not encrypted
 * @param clientAuthorities PEM CA certificates for verifying clients; null if clients need no
 *     certificate
 */
public record TlsFiles(
        Path certificate,
        @Nullable Path key,
        @Nullable Path passwordFile,
        @Nullable Path clientAuthorities) {

    /** Returns the files' contents, to detect changes. An unreadable file counts as empty. */
    List<ByteBuffer> contents() {
        return Stream.of(certificate, key, passwordFile, clientAuthorities)
                .filter(Objects::nonNull)
                .map(TlsFiles::contentOf)
                .toList();
    }

    private static ByteBuffer contentOf(Path file) {
        try {
            return ByteBuffer.wrap(Files.readAllBytes(file));
        } catch (IOException _) {
            return ByteBuffer.allocate(0);
        }
    }
}
