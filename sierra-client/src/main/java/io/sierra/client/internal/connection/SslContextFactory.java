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
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Creates TLS contexts that trust given certificate authorities. */
public final class SslContextFactory {
    private SslContextFactory() {}

    /** Trusts the authorities in the PEM files or, without files, the JVM's default ones. */
    public static SSLContext trusting(Path... files) {
        try {
            if (files.length == 0) {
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
            factory.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, factory.getTrustManagers(), null);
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
