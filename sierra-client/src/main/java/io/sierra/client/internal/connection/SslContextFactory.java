package io.sierra.client.internal.connection;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Creates TLS contexts that trust given certificate authorities. */
public final class SslContextFactory {
    private SslContextFactory() {}

    /** Trusts the authorities in the PEM files or, without files, the JVM's default ones. */
    public static SSLContext trusting(Path... files) {
        return create(new KeyManager[0], files);
    }

    /** Like {@link #trusting}, but also presents the client certificate in {@code keys}, if any. */
    public static SSLContext create(KeyManager[] keys, Path... files) {
        try {
            if (keys.length == 0 && files.length == 0) {
                return SSLContext.getDefault();
            }
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            for (Path file : files) {
                for (Certificate certificate : certificatesIn(file)) {
                    trusted.setCertificateEntry(Integer.toString(trusted.size()), certificate);
                }
            }
            TrustManagerFactory factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(files.length == 0 ? null : trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, factory.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support TLS", e);
        }
    }

    private static Collection<? extends Certificate> certificatesIn(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            Collection<? extends Certificate> certificates =
                    CertificateFactory.getInstance("X.509").generateCertificates(in);
            if (!certificates.isEmpty()) {
                return certificates;
            }
        } catch (CertificateException e) {
            // Reported below.
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read certificates: " + e, e);
        }
        throw new IllegalArgumentException(file + " contains no PEM certificates");
    }
}
