package io.sierra.server.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.server.testing.TestTlsIdentity;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the private key formats that common tools write. */
final class PemFileTest {
    private static PrivateKey newKey(String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair().getPrivate();
    }

    private static PrivateKey read(String text) throws TlsFileException {
        return new PemFile("tls.key", Path.of("größe.key"), text.getBytes(US_ASCII))
                .key(new char[0]);
    }

    /** The format that cert-manager writes. */
    @Test
    void key_inPkcs1_isRead() throws Exception {
        PrivateKey key = newKey("RSA", 2048);
        byte[] pkcs8 = key.getEncoded();
        int headerLength = 26;

        byte[] pkcs1 = Arrays.copyOfRange(pkcs8, headerLength, pkcs8.length);

        assertThat(read(TestTlsIdentity.pem("RSA PRIVATE KEY", pkcs1))).isEqualTo(key);
    }

    /** The format of {@code openssl ecparam -genkey}, with the curve in a leading block. */
    @Test
    void key_inSec1_isRead() throws Exception {
        ECPrivateKey key = (ECPrivateKey) newKey("EC", 384);
        String curve = "06052b81040022";
        String sec1 = "303e0201010430" + "%096x".formatted(key.getS()) + "a007" + curve;
        HexFormat hex = HexFormat.of();

        ECPrivateKey read =
                (ECPrivateKey)
                        read(
                                TestTlsIdentity.pem("EC PARAMETERS", hex.parseHex(curve))
                                        + TestTlsIdentity.pem(
                                                "EC PRIVATE KEY", hex.parseHex(sec1)));

        assertThat(read.getS()).isEqualTo(key.getS());
        assertThat(read.getParams()).isEqualTo(key.getParams());
        for (int end = 0; end < sec1.length(); end += 2) {
            String truncated =
                    TestTlsIdentity.pem("EC PRIVATE KEY", hex.parseHex(sec1.substring(0, end)));
            assertThatExceptionOfType(TlsFileException.class)
                    .isThrownBy(() -> read(truncated))
                    .withMessage(
                            "tls.key = größe.key: the private key is corrupt or has an unsupported"
                                    + " type");
        }
    }

    @ParameterizedTest
    @CsvSource({"RSA, 2048", "EC, 256", "Ed25519, 255"})
    void key_inPkcs8_isRead(String algorithm, int bits) throws Exception {
        PrivateKey key = newKey(algorithm, bits);

        assertThat(read(TestTlsIdentity.pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);
    }

    @Test
    void key_inUtf16_isRejectedWithEncodingHint() throws Exception {
        String text = TestTlsIdentity.pem("PRIVATE KEY", newKey("EC", 256).getEncoded());
        PemFile file = new PemFile("tls.key", Path.of("a.key"), text.getBytes(UTF_16LE));

        assertThatExceptionOfType(TlsFileException.class)
                .isThrownBy(() -> file.key(new char[0]))
                .withMessage("tls.key = a.key: the file is not UTF-8 in line 1: save it as UTF-8");
    }

    @Test
    void key_withLegacyEncryption_isRejectedWithConversionHint() {
        String text =
                """
                -----BEGIN RSA PRIVATE KEY-----
                Proc-Type: 4,ENCRYPTED
                DEK-Info: AES-256-CBC,3F0C

                AAAA
                -----END RSA PRIVATE KEY-----
                """;

        assertThatExceptionOfType(TlsFileException.class)
                .isThrownBy(() -> read(text))
                .withMessageContaining("`openssl pkcs8 -topk8 -in OLD -out NEW`");
    }
}
