package io.sierra.server.resp;

import java.nio.charset.StandardCharsets;

/**
 * A constant string in replies, such as a map key or the type of a push message, encoded in advance
 * for both protocol versions. In RESP3 it is a simple string, because SierraDB's clients skip other
 * keys. In RESP2 it is a bulk string, because some RESP2 clients convert simple strings inside
 * arrays to {@code true}.
 */
public final class ReplyKey {
    private final byte[] bulk;
    private final byte[] simple;

    private ReplyKey(String name) {
        bulk = ascii("$" + name.length() + "\r\n" + name + "\r\n");
        simple = ascii("+" + name + "\r\n");
    }

    /** Creates a key. The name must be ASCII without line breaks. */
    public static ReplyKey of(String name) {
        return new ReplyKey(name);
    }

    byte[] encodedFor(RespVersion version) {
        return version == RespVersion.RESP2 ? bulk : simple;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
