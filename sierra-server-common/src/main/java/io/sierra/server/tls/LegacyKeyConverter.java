package io.sierra.server.tls;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;

/**
 * Converts PKCS#1 and SEC1 private keys, which many tools still write, to PKCS#8, the only format
 * that the JDK reads. PKCS#8 wraps the same key with its algorithm:
 *
 * <pre>
 * SEQUENCE { INTEGER 0, SEQUENCE { algorithm, parameters }, OCTET STRING key }
 * </pre>
 */
final class LegacyKeyConverter {
    private static final int INTEGER = 0x02;
    private static final int OCTET_STRING = 0x04;
    private static final int SEQUENCE = 0x30;

    /** Tag of the curve in a SEC1 key. */
    private static final int CURVE = 0xa0;

    /** The algorithm rsaEncryption, 1.2.840.113549.1.1.1, and NULL for its parameters. */
    private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");

    /** The algorithm ecPublicKey, 1.2.840.10045.2.1. Its parameters are the curve. */
    private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

    private LegacyKeyConverter() {}

    static PKCS8EncodedKeySpec ofPkcs1(byte[] key) {
        return pkcs8(RSA, key);
    }

    /** Converts an elliptic curve key from SEC1; throws if it is corrupt or names no curve. */
    static PKCS8EncodedKeySpec ofSec1(byte[] key) throws InvalidKeySpecException {
        try {
            ByteBuffer parts = ByteBuffer.wrap(read(SEQUENCE, ByteBuffer.wrap(key)));
            var _ = read(INTEGER, parts);
            var _ = read(OCTET_STRING, parts);
            byte[] curve = read(CURVE, parts);
            return pkcs8(join(EC, curve), key);
        } catch (BufferUnderflowException e) {
            throw new InvalidKeySpecException("the private key is truncated", e);
        }
    }

    private static PKCS8EncodedKeySpec pkcs8(byte[] algorithm, byte[] key) {
        byte[] version = element(INTEGER, new byte[1]);
        return new PKCS8EncodedKeySpec(
                element(
                        SEQUENCE,
                        join(version, element(SEQUENCE, algorithm), element(OCTET_STRING, key))));
    }

    /** Reads the content of the next DER element. Two length bytes suffice for any key. */
    private static byte[] read(int tag, ByteBuffer in) throws InvalidKeySpecException {
        int found = in.get() & 0xff;
        int length = in.get() & 0xff;
        if (length == 0x81) {
            length = in.get() & 0xff;
        } else if (length == 0x82) {
            length = in.getShort() & 0xffff;
        }
        if (found != tag || length > in.remaining()) {
            throw new InvalidKeySpecException(
                    "the private key lacks the ASN.1 element with tag " + tag);
        }
        byte[] content = new byte[length];
        in.get(content);
        return content;
    }

    private static byte[] element(int tag, byte[] content) {
        int length = content.length;
        byte[] start =
                length < 0x80
                        ? new byte[] {(byte) tag, (byte) length}
                        : length < 0x100
                                ? new byte[] {(byte) tag, (byte) 0x81, (byte) length}
                                : new byte[] {
                                    (byte) tag, (byte) 0x82, (byte) (length >> 8), (byte) length
                                };
        return join(start, content);
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }
}
