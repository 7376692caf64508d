package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The reply to {@code EIDENTIFY}, with which a server process proves that it is a given node of a
 * cluster. The key is the cluster id, which a server reveals only after a login.
 */
public final class NodeProof {
    private static final String ALGORITHM = "HmacSHA256";

    private NodeProof() {}

    /**
     * Returns the proof as 64 hexadecimal digits.
     *
     * @param upSinceMillis the start time of the process, which distinguishes the node from a copy
     *     of its disk
     */
    public static String of(String clusterId, int node, long upSinceMillis, byte[] challenge) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(clusterId.getBytes(UTF_8), ALGORITHM));
            mac.update((node + " " + upSinceMillis + " ").getBytes(UTF_8));
            return HexFormat.of().formatHex(mac.doFinal(challenge));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks the required algorithm " + ALGORITHM, e);
        }
    }
}
