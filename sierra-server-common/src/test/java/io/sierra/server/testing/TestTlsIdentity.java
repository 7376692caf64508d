package io.sierra.server.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.testing.ChildJvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A key and self-signed certificate for 127.0.0.1, in the file formats that tests need.
 *
 * @param store PKCS#12 file with the key and the certificate
 * @param certificate PEM file with the certificate
 * @param key PEM file with the key
 * @param trusted PKCS#12 trust store with only the certificate
 */
public record TestTlsIdentity(Path store, Path certificate, Path key, Path trusted) {
    public static final String PASSWORD = "a password";

    private static final String ALIAS = "test";

    /** Creates files whose names begin with {@code name}. */
    public static TestTlsIdentity create(Path directory, String name)
            throws IOException, InterruptedException, GeneralSecurityException {
        TestTlsIdentity identity =
                new TestTlsIdentity(
                        directory.resolve(name + ".p12"),
                        directory.resolve(name + ".crt"),
                        directory.resolve(name + ".key"),
                        directory.resolve(name + "-trusted.p12"));
        identity.makeStore(name);
        KeyStore store = load(identity.store);
        var certificate = store.getCertificate(ALIAS);
        Files.writeString(identity.certificate, pem("CERTIFICATE", certificate.getEncoded()));
        Files.writeString(
                identity.key,
                pem("PRIVATE KEY", store.getKey(ALIAS, PASSWORD.toCharArray()).getEncoded()));
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry(ALIAS, certificate);
        try (var out = Files.newOutputStream(identity.trusted)) {
            trusted.store(out, PASSWORD.toCharArray());
        }
        return identity;
    }

    private void makeStore(String name) throws IOException, InterruptedException {
        Files.deleteIfExists(store);
        Process keytool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-J" + ChildJvm.QUICK_START,
                                "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                                "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                                "-J-Dkeystore.pkcs12.macIterationCount=1",
                                "-genkeypair",
                                "-keyalg",
                                "EC",
                                "-groupname",
                                "secp256r1",
                                "-alias",
                                ALIAS,
                                "-dname",
                                "CN=" + name,
                                "-ext",
                                "san=ip:127.0.0.1,dns:localhost",
                                "-keystore",
                                store.toString(),
                                "-storepass",
                                PASSWORD)
                        .redirectErrorStream(true)
                        .start();
        String said = new String(keytool.getInputStream().readAllBytes(), UTF_8);
        if (keytool.waitFor() != 0) {
            throw new IOException(said);
        }
    }

    /** Returns a client context that trusts this certificate and presents {@code own}. */
    public SSLContext clientContext(List<TestTlsIdentity> own)
            throws IOException, GeneralSecurityException {
        TrustManagerFactory trust =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(load(trusted));
        KeyManagerFactory keys =
                KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        KeyStore none = KeyStore.getInstance("PKCS12");
        none.load(null, null);
        keys.init(own.isEmpty() ? none : load(own.getFirst().store), PASSWORD.toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    /** Returns the server's TLS settings for these files. */
    public Map<String, String> settings() {
        return Map.of(
                "SIERRA_TLS_CERTIFICATE", certificate.toString(), "SIERRA_TLS_KEY", key.toString());
    }

    public static String pem(String kind, byte[] bytes) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(
                        kind, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes));
    }

    private static KeyStore load(Path file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            store.load(in, PASSWORD.toCharArray());
        }
        return store;
    }
}
