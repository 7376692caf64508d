package io.sierra.server.tls;

import io.sierra.client.resp.TlsSockets;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Client-side TLS: verifies the server's certificate, and may present a client certificate. */
public final class ClientTls {
    private static final char[] NO_PASSWORD = {};

    private final SSLContext context;

    private ClientTls(SSLContext context) {
        this.context = context;
    }

    /**
     * Creates a TLS configuration from PEM files.
     *
     * @param authorities the trusted CA certificates; null for the JDK's defaults
     * @param certificate the client certificate; null for none
     * @param key the certificate's private key; null if it is in the certificate file
     * @throws TlsFileException if a file is invalid; the message names the file
     */
    public static ClientTls of(
            @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key)
            throws TlsFileException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    certificate == null ? null : keyManagers(certificate, key),
                    authorities == null ? null : trustManagers(authorities),
                    /* random= */ null);
            return new ClientTls(context);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support TLS", e);
        }
    }

    private static TrustManager[] trustManagers(Path authorities)
            throws TlsFileException, IOException, GeneralSecurityException {
        KeyStore trusted = emptyStore();
        for (X509Certificate certificate : PemFile.read("--cacert", authorities).certificates()) {
            trusted.setCertificateEntry(Integer.toString(trusted.size()), certificate);
        }
        TrustManagerFactory factory =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        return factory.getTrustManagers();
    }

    private static KeyManager[] keyManagers(Path certificate, @Nullable Path key)
            throws TlsFileException, IOException, GeneralSecurityException {
        PemFile certificateFile = PemFile.read("--cert", certificate);
        TlsIdentity identity =
                TlsIdentity.of(
                        certificateFile,
                        key == null ? certificateFile : PemFile.read("--key", key),
                        NO_PASSWORD);
        KeyStore own = emptyStore();
        own.setKeyEntry(
                "client",
                identity.key(),
                NO_PASSWORD,
                identity.chain().toArray(Certificate[]::new));
        KeyManagerFactory factory =
                KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(own, NO_PASSWORD);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    /**
     * Starts TLS on a connection that has sent nothing yet.
     *
     * @param host the name that the server's certificate must contain
     * @throws IOException if the handshake or the host name verification fails
     */
    public Socket startHandshake(Socket connected, String host) throws IOException {
        return TlsSockets.begin(context, connected, host, "--cacert");
    }
}
