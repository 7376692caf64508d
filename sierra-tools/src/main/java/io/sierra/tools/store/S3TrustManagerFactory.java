package io.sierra.tools.store;

import io.sierra.server.text.NotUtf8Exception;
import io.sierra.server.text.TextFiles;
import io.sierra.storage.meta.WrongSettingException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates the TLS trust managers for an S3 endpoint, from Java's trust store or from the PEM file
 * in {@value #VARIABLE}, a variable that the AWS SDK ignores.
 */
final class S3TrustManagerFactory {
    static final String VARIABLE = "AWS_CA_BUNDLE";

    private S3TrustManagerFactory() {}

    /** Trusts only the certificates in a PEM file or, without a file, Java's trust store. */
    static TrustManager[] of(@Nullable String bundle) throws IOException {
        try {
            TrustManagerFactory factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(bundle == null || bundle.isEmpty() ? null : keyStoreOf(bundle));
            return factory.getTrustManagers();
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot load the trusted certificates: " + e.getMessage(), e);
        }
    }

    private static KeyStore keyStoreOf(String bundle) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        for (Certificate certificate : certificatesIn(bundle)) {
            trusted.setCertificateEntry(Integer.toString(trusted.size()), certificate);
        }
        return trusted;
    }

    private static Collection<? extends Certificate> certificatesIn(String bundle)
            throws WrongSettingException {
        String problem = "%s names %s, which ".formatted(VARIABLE, bundle);
        String invalid = problem + "is not a PEM file of certificates";
        Collection<? extends Certificate> certificates;
        try {
            byte[] pem = TextFiles.read(Path.of(bundle)).getBytes(StandardCharsets.UTF_8);
            certificates =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(new ByteArrayInputStream(pem));
        } catch (NotUtf8Exception e) {
            throw new WrongSettingException(VARIABLE + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new WrongSettingException(problem + "is missing or unreadable", e);
        } catch (CertificateException e) {
            throw new WrongSettingException(invalid, e);
        }
        if (certificates.isEmpty()) {
            throw new WrongSettingException(invalid);
        }
        return certificates;
    }
}
