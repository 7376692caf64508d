package io.sierra.server.tls;

import java.io.IOException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import org.apache.kerby.asn1.Asn1;
import org.apache.kerby.asn1.type.Asn1Constructed;
import org.apache.kerby.asn1.type.Asn1Integer;
import org.apache.kerby.asn1.type.Asn1Null;
import org.apache.kerby.asn1.type.Asn1ObjectIdentifier;
import org.apache.kerby.asn1.type.Asn1OctetString;
import org.apache.kerby.asn1.type.Asn1Sequence;
import org.apache.kerby.asn1.type.Asn1Type;

/**
 * Converts PKCS#1 and SEC1 private keys, which many tools still write, to PKCS#8, the only format
 * that the JDK reads. PKCS#8 wraps the same key with its algorithm.
 *
 * <p>Bouncy Castle needs no such class, but its large signed jars slow down each start of the
 * server.
 */
final class LegacyKeyConverter {
    private static final String RSA_ENCRYPTION = "1.2.840.113549.1.1.1";
    private static final String EC_PUBLIC_KEY = "1.2.840.10045.2.1";

    /** In a SEC1 key, the curve follows the version and the private value. */
    private static final int CURVE_INDEX = 2;

    private LegacyKeyConverter() {}

    static PKCS8EncodedKeySpec ofPkcs1(byte[] key) throws InvalidKeySpecException {
        return pkcs8(RSA_ENCRYPTION, Asn1Null.INSTANCE, key);
    }

    /** Converts an elliptic curve key from SEC1; throws if it is corrupt or names no curve. */
    static PKCS8EncodedKeySpec ofSec1(byte[] key) throws InvalidKeySpecException {
        try {
            Asn1Type curve = element(element(Asn1.decode(key), CURVE_INDEX), 0);
            return pkcs8(EC_PUBLIC_KEY, curve, key);
        } catch (IOException | RuntimeException e) { // the parser throws both at malformed input
            throw new InvalidKeySpecException("the private key names no curve", e);
        }
    }

    private static Asn1Type element(Asn1Type parent, int index) {
        return ((Asn1Constructed) parent).getValue().get(index);
    }

    private static PKCS8EncodedKeySpec pkcs8(String algorithm, Asn1Type parameters, byte[] key)
            throws InvalidKeySpecException {
        Asn1Sequence identifier = new Asn1Sequence();
        identifier.addItem(new Asn1ObjectIdentifier(algorithm));
        identifier.addItem(parameters);
        Asn1Sequence info = new Asn1Sequence();
        info.addItem(new Asn1Integer(0)); // the version
        info.addItem(identifier);
        info.addItem(new Asn1OctetString(key));
        try {
            return new PKCS8EncodedKeySpec(info.encode());
        } catch (IOException e) {
            throw new InvalidKeySpecException(e);
        }
    }
}
