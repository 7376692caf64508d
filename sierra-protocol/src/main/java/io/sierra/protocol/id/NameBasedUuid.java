package io.sierra.protocol.id;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Version 5 UUIDs (SHA-1 of namespace and name, RFC 9562 section 5.5) in the namespace {@code
 * 219bd637-e279-53e9-9e2b-eabe5d9120cc}, which is itself the version 5 UUID of {@code
 * sierradb.tqwewe.com} in the DNS namespace. Clients compute the same on their side.
 */
final class NameBasedUuid {
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final byte[] NAMESPACE = new byte[16];

    static {
        LONG.set(NAMESPACE, 0, 0x219bd637_e279_53e9L);
        LONG.set(NAMESPACE, 8, 0x9e2beabe_5d9120ccL);
    }

    /** Cached per thread, because looking up the provider costs more than hashing a name. */
    private static final ThreadLocal<MessageDigest> SHA_1 =
            ThreadLocal.withInitial(NameBasedUuid::newSha1);

    private NameBasedUuid() {}

    /** Returns the UUID of the bytes from {@code start} to {@code end}, exclusive. */
    static PartitionKey of(byte[] name, int start, int end) {
        MessageDigest sha1 = SHA_1.get();
        sha1.reset(); // the previous use may have been aborted by an Error
        sha1.update(NAMESPACE);
        sha1.update(name, start, end - start);
        byte[] digest = sha1.digest();
        long high = ((long) LONG.get(digest, 0) & 0xFFFF_FFFF_FFFF_0FFFL) | 0x5000L;
        long low = ((long) LONG.get(digest, 8) & 0x3FFF_FFFF_FFFF_FFFFL) | 0x8000_0000_0000_0000L;
        return new PartitionKey(high, low);
    }

    private static MessageDigest newSha1() {
        try {
            return MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not provide SHA-1", e);
        }
    }
}
