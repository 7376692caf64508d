package io.sierra.server.tls;

import static io.sierra.server.testing.TestTlsIdentity.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.netty.handler.ssl.SslContext;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.testing.IntegrationTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.AlgorithmParameters;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.function.BooleanSupplier;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class TlsContextTest {
    @TempDir static Path directory;
    private static TestTlsIdentity server;
    private static TestTlsIdentity other;
    private static Path password;

    @BeforeAll
    static void makeFiles() throws Exception {
        server = TestTlsIdentity.create(directory, "server");
        other = TestTlsIdentity.create(directory, "other");
        password = Files.writeString(directory.resolve("password"), PASSWORD + "\nmore\n");
    }

    private static TlsContext load(Path certificate, @Nullable Path key, @Nullable Path password)
            throws TlsFileException {
        return TlsContext.of(new TlsFiles(certificate, key, password, null));
    }

    private static void assertRejected(TlsFiles files, String message, Object... values) {
        assertThatExceptionOfType(TlsFileException.class)
                .isThrownBy(() -> TlsContext.of(files))
                .withMessage(message, values);
    }

    @Test
    void combinedPem_separatePem_andPkcs12_areLoaded() throws Exception {
        Path both =
                Files.writeString(
                        directory.resolve("both.pem"),
                        "a comment\n"
                                + Files.readString(server.key())
                                + Files.readString(server.certificate()));

        assertThat(load(server.certificate(), server.key(), null).certificateExpiry())
                .isAfter(Instant.now());
        assertThat(load(both, null, null).current().isServer()).isTrue();
        assertThat(load(server.store(), null, password).current().isServer()).isTrue();
    }

    @Test
    void encryptedKey_requiresCorrectPassword() throws Exception {
        Path key = directory.resolve("encrypted.key");
        Files.writeString(
                key, TestTlsIdentity.pem("ENCRYPTED PRIVATE KEY", encrypted(server.key())));
        Path wrong = Files.writeString(directory.resolve("wrong"), "another");

        assertThat(load(server.certificate(), key, password).current().isServer()).isTrue();
        assertRejected(
                new TlsFiles(server.certificate(), key, null, null),
                "tls.key = %s: the private key is encrypted: set tls.password_file",
                key);
        assertRejected(
                new TlsFiles(server.certificate(), key, wrong, null),
                "tls.key = %s: the password in tls.password_file does not decrypt the private key",
                key);
    }

    private static byte[] encrypted(Path key) throws Exception {
        String algorithm = "PBEWithHmacSHA256AndAES_256";
        String text = Files.readString(key);
        String body =
                String.join(
                        "",
                        Arrays.asList(text.split("\n", -1)).stream()
                                .filter(line -> !line.startsWith("-"))
                                .toList());
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(
                Cipher.ENCRYPT_MODE,
                SecretKeyFactory.getInstance(algorithm)
                        .generateSecret(new PBEKeySpec(PASSWORD.toCharArray())));
        // Key files name the algorithm PBES2; the JDK cannot encode its own name for it.
        AlgorithmParameters parameters = AlgorithmParameters.getInstance("PBES2");
        parameters.init(cipher.getParameters().getEncoded());
        return new EncryptedPrivateKeyInfo(
                        parameters, cipher.doFinal(Base64.getDecoder().decode(body)))
                .getEncoded();
    }

    @Test
    void invalidFiles_areRejected_andErrorNamesSetting() throws Exception {
        Path missing = directory.resolve("missing");
        Path text = Files.writeString(directory.resolve("text"), "x");
        Path corrupt =
                Files.writeString(
                        directory.resolve("damaged.key"),
                        TestTlsIdentity.pem("RSA PRIVATE KEY", new byte[8]));

        assertRejected(
                new TlsFiles(missing, server.key(), null, null),
                "tls.certificate = %s: no such file",
                missing);
        assertRejected(
                new TlsFiles(directory, server.key(), null, null),
                "tls.certificate = %s: the file cannot be read",
                directory);
        assertRejected(
                new TlsFiles(text, server.key(), null, null),
                "tls.certificate = %s: the file is neither PEM nor a PKCS#12 file that opens with"
                        + " the password in tls.password_file; save a PEM file as UTF-8",
                text);
        assertRejected(
                new TlsFiles(server.store(), server.key(), password, null),
                "tls.certificate = %s: a PKCS#12 file contains its own private key: remove tls.key",
                server.store());
        assertRejected(
                new TlsFiles(server.key(), null, null, null),
                "tls.certificate = %s: the file contains no certificate",
                server.key());
        assertRejected(
                new TlsFiles(server.certificate(), null, null, null),
                "tls.certificate = %s: the file contains no private key",
                server.certificate());
        assertRejected(
                new TlsFiles(server.certificate(), text, null, null),
                "tls.key = %s: the file contains no private key",
                text);
        assertRejected(
                new TlsFiles(server.certificate(), corrupt, null, null),
                "tls.key = %s: the private key is corrupt or has an unsupported type",
                corrupt);
        assertRejected(
                new TlsFiles(server.certificate(), other.key(), null, null),
                "tls.certificate = %s: the private key in tls.key = %s does not match the"
                        + " certificate",
                server.certificate(),
                other.key());
        assertRejected(
                new TlsFiles(server.certificate(), server.key(), null, text),
                "tls.client_authorities = %s: the file contains no certificate",
                text);
    }

    @Test
    void chainInWrongOrder_isRejected_andErrorGivesCorrectOrder() throws Exception {
        Path chain =
                Files.writeString(
                        directory.resolve("chain.crt"),
                        Files.readString(other.certificate())
                                + Files.readString(server.certificate()));

        assertRejected(
                new TlsFiles(chain, server.key(), null, null),
                "tls.certificate = %s: the certificate that matches the private key must come first"
                        + " in the file: put CN=server before CN=other",
                chain);
    }

    @Test
    void changedFiles_areReloaded_unlessInvalid() throws Exception {
        Path certificate = directory.resolve("current.crt");
        Path key = directory.resolve("current.key");
        copy(server, certificate, key);
        try (TlsContext context = load(certificate, key, null)) {
            context.watchFiles(Duration.ofMillis(20));
            SslContext first = context.current();

            copy(other, certificate, key);
            await(() -> !context.current().equals(first));
            SslContext second = context.current();

            Files.writeString(certificate, "x");
            Files.delete(key);
            await(() -> !context.isUpToDate());
            assertThat(context.current()).isSameAs(second);

            copy(server, certificate, key);
            await(() -> !context.current().equals(second));
            assertThat(context.isUpToDate()).isTrue();
        }
    }

    private static void copy(TestTlsIdentity from, Path certificate, Path key) throws Exception {
        Files.copy(from.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
        Files.copy(from.key(), key, StandardCopyOption.REPLACE_EXISTING);
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("waited for too long").isLessThan(end);
            Thread.sleep(5);
        }
    }
}
