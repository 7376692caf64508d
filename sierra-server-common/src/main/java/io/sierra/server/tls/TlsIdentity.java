package io.sierra.server.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A private key and its certificate chain, leaf certificate first. */
record TlsIdentity(PrivateKey key, List<X509Certificate> chain) {
    private static final String CERTIFICATE = "tls.certificate";
    private static final char[] NO_PASSWORD = {};

    static TlsIdentity read(TlsFiles files) throws TlsFileException {
        char[] password = passwordOf(files);
        PemFile certificate = PemFile.read(CERTIFICATE, files.certificate());
        if (!certificate.isPem()) {
            TlsIdentity stored = ofStore(certificate, password);
            if (files.key() != null) {
                throw certificate.problem(
                        "a PKCS#12 file contains its own private key: remove tls.key", null);
            }
            return stored.checked(certificate, certificate);
        }
        PemFile key = files.key() == null ? certificate : PemFile.read("tls.key", files.key());
        return of(certificate, key, password);
    }

    /** Reads an identity from two PEM files, which may be the same file. */
    static TlsIdentity of(PemFile certificate, PemFile key, char[] password)
            throws TlsFileException {
        return new TlsIdentity(key.key(password), certificate.certificates())
                .checked(certificate, key);
    }

    private TlsIdentity checked(PemFile certificateFile, PemFile keyFile) throws TlsFileException {
        if (isKeyPair(key, chain.getFirst().getPublicKey())) {
            return this;
        }
        for (X509Certificate other : chain) {
            if (isKeyPair(key, other.getPublicKey())) {
                throw certificateFile.problem(
                        "the certificate that matches the private key must come first in the file: put %s before %s"
                                .formatted(nameOf(other), nameOf(chain.getFirst())),
                        null);
            }
        }
        throw certificateFile.problem(
                keyFile.equals(certificateFile)
                        ? "the private key in the file does not match the certificate"
                        : "the private key in %s = %s does not match the certificate"
                                .formatted(keyFile.setting(), keyFile.path()),
                null);
    }

    private static String nameOf(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName();
    }

    private static char[] passwordOf(TlsFiles files) throws TlsFileException {
        if (files.passwordFile() == null) {
            return NO_PASSWORD;
        }
        PemFile file = PemFile.read("tls.password_file", files.passwordFile());
        return file.text().lines().findFirst().orElse("").toCharArray();
    }

    private static TlsIdentity ofStore(PemFile file, char[] password) throws TlsFileException {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(file.bytes()), password);
            for (String alias : Collections.list(store.aliases())) {
                if (store.getKey(alias, password) instanceof PrivateKey key) {
                    return new TlsIdentity(
                            key,
                            Arrays.stream(store.getCertificateChain(alias))
                                    .map(X509Certificate.class::cast)
                                    .toList());
                }
            }
        } catch (IOException | GeneralSecurityException e) {
            throw file.problem(
                    "the file is neither PEM nor a PKCS#12 file that opens with the password in"
                            + " tls.password_file; save a PEM file as UTF-8",
                    e);
        }
        throw file.problem("the file contains no private key", null);
    }

    /** Returns true if the keys form a pair, by signing and verifying a test message. */
    private static boolean isKeyPair(PrivateKey key, PublicKey other) {
        String algorithm = signatureBy(key);
        if (algorithm == null || !key.getAlgorithm().equals(other.getAlgorithm())) {
            return false;
        }
        try {
            Signature signing = Signature.getInstance(algorithm);
            signing.initSign(key);
            signing.update(new byte[1]);
            Signature checking = Signature.getInstance(algorithm);
            checking.initVerify(other);
            checking.update(new byte[1]);
            return checking.verify(signing.sign());
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    private static @Nullable String signatureBy(PrivateKey key) {
        return switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            case "EdDSA" -> "EdDSA";
            default -> null;
        };
    }
}
