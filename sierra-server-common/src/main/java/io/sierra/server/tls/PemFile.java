package io.sierra.server.tls;

import io.sierra.server.text.NotUtf8Exception;
import io.sierra.server.text.TextFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/** A TLS file named by a setting, with a parser for its PEM blocks. */
record PemFile(String setting, Path path, byte[] bytes) {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]+(?:-[^-]+)*)-----END \\1-----");

    /** The PEM header of a key that uses legacy OpenSSL encryption. */
    private static final String LEGACY_ENCRYPTION = "Proc-Type:";

    /** Algorithms of the keys that the JDK can use for TLS. */
    private static final List<String> KEY_ALGORITHMS = List.of("RSA", "EC", "EdDSA");

    private static final String NO_KEY = "the private key is corrupt or has an unsupported type";

    static PemFile read(String setting, Path path) throws TlsFileException {
        try {
            return new PemFile(setting, path, Files.readAllBytes(path));
        } catch (NoSuchFileException e) {
            throw new TlsFileException(setting, path, "no such file", e);
        } catch (AccessDeniedException e) {
            throw new TlsFileException(
                    setting,
                    path,
                    "permission denied for the user '%s'"
                            .formatted(System.getProperty("user.name")),
                    e);
        } catch (IOException e) {
            throw new TlsFileException(setting, path, "the file cannot be read", e);
        }
    }

    /** Returns true if the file, which may be binary, contains a PEM block. */
    boolean isPem() {
        return BLOCK.matcher(new String(bytes, StandardCharsets.ISO_8859_1)).find();
    }

    /** Returns all certificates in the file; throws if there are none. */
    List<X509Certificate> certificates() throws TlsFileException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (MatchResult block : blocks()) {
            if (block.group(1).equals("CERTIFICATE")) {
                certificates.add(certificate(block));
            }
        }
        if (certificates.isEmpty()) {
            throw problem("the file contains no certificate", null);
        }
        return certificates;
    }

    private X509Certificate certificate(MatchResult block) throws TlsFileException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(decode(block)));
        } catch (GeneralSecurityException e) {
            throw problem("a certificate in the file is corrupt", e);
        }
    }

    /** Returns the file's first private key. {@code password} is empty if none is set. */
    PrivateKey key(char[] password) throws TlsFileException {
        for (MatchResult block : blocks()) {
            switch (block.group(1)) {
                case "PRIVATE KEY" -> {
                    return key(new PKCS8EncodedKeySpec(decode(block)));
                }
                case "ENCRYPTED PRIVATE KEY" -> {
                    return key(decrypt(decode(block), password));
                }
                case "RSA PRIVATE KEY", "EC PRIVATE KEY" -> {
                    return key(legacyKey(block));
                }
                default -> {}
            }
        }
        throw problem("the file contains no private key", null);
    }

    private PKCS8EncodedKeySpec legacyKey(MatchResult block) throws TlsFileException {
        if (block.group(2).contains(LEGACY_ENCRYPTION)) {
            throw problem(
                    "the private key uses an unsupported legacy encryption; convert it with"
                            + " `openssl pkcs8 -topk8 -in OLD -out NEW`",
                    null);
        }
        try {
            return block.group(1).startsWith("RSA")
                    ? LegacyKeyConverter.ofPkcs1(decode(block))
                    : LegacyKeyConverter.ofSec1(decode(block));
        } catch (InvalidKeySpecException e) {
            throw problem(NO_KEY, e);
        }
    }

    private PKCS8EncodedKeySpec decrypt(byte[] encrypted, char[] password) throws TlsFileException {
        if (password.length == 0) {
            throw problem("the private key is encrypted: set tls.password_file", null);
        }
        try {
            EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(encrypted);
            // The parameters, as text, are the name of the encryption algorithm.
            String algorithm = info.getAlgParameters().toString();
            Cipher cipher = Cipher.getInstance(algorithm);
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    SecretKeyFactory.getInstance(algorithm)
                            .generateSecret(new PBEKeySpec(password)),
                    info.getAlgParameters());
            return info.getKeySpec(cipher);
        } catch (IOException | GeneralSecurityException e) {
            throw problem("the password in tls.password_file does not decrypt the private key", e);
        }
    }

    private PrivateKey key(PKCS8EncodedKeySpec encoded) throws TlsFileException {
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(encoded);
            } catch (InvalidKeySpecException _) {
                // Try the next algorithm.
            } catch (GeneralSecurityException e) {
                throw problem("the private key cannot be loaded", e);
            }
        }
        throw problem(NO_KEY, null);
    }

    TlsFileException problem(String reason, @Nullable Throwable cause) {
        return new TlsFileException(setting, path, reason, cause);
    }

    private List<MatchResult> blocks() throws TlsFileException {
        return BLOCK.matcher(text()).results().toList();
    }

    String text() throws TlsFileException {
        try {
            return TextFiles.decode("the file", bytes);
        } catch (NotUtf8Exception e) {
            throw problem(String.valueOf(e.getMessage()), e);
        }
    }

    private byte[] decode(MatchResult block) throws TlsFileException {
        try {
            return Base64.getMimeDecoder().decode(block.group(2));
        } catch (IllegalArgumentException e) {
            throw problem("the file is corrupt: invalid Base64", e);
        }
    }
}
