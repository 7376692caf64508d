package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.metadataOf;
import static io.sierra.storage.read.internal.EventViews.payloadOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the reason for a rejection with a key derived from the event's id, metadata and payload.
 * A reason is copied into many states of its group, and from there into replicas, backups and
 * exports. Erasing or deleting the event destroys the key of all copies, under every release.
 */
final class ReasonCipher {
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final SecureRandom RANDOM = new SecureRandom();

    private ReasonCipher() {}

    /** Returns the nonce and the ciphertext in Base64, or an empty string for an erased event. */
    static String encrypt(String reason, EventView event) {
        if (event.isErased()) {
            return "";
        }
        byte[] nonce = new byte[NONCE_BYTES];
        RANDOM.nextBytes(nonce);
        try {
            byte[] text = cipher(Cipher.ENCRYPT_MODE, nonce, event).doFinal(reason.getBytes(UTF_8));
            return Base64.getEncoder()
                    .encodeToString(
                            ByteBuffer.allocate(NONCE_BYTES + text.length)
                                    .put(nonce)
                                    .put(text)
                                    .array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java runtime has AES-GCM and SHA-256", e);
        }
    }

    /** Returns null if there is no reason, or if the event no longer has its contents. */
    static @Nullable String decrypt(String encrypted, EventView event) {
        if (encrypted.isEmpty() || event.isErased()) {
            return null;
        }
        try {
            byte[] bytes = Base64.getDecoder().decode(encrypted);
            Cipher cipher = cipher(Cipher.DECRYPT_MODE, Arrays.copyOf(bytes, NONCE_BYTES), event);
            return new String(
                    cipher.doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES), UTF_8);
        } catch (GeneralSecurityException | IllegalArgumentException _) {
            return null;
        }
    }

    private static Cipher cipher(int mode, byte[] nonce, EventView event)
            throws GeneralSecurityException {
        MessageDigest key = MessageDigest.getInstance("SHA-256");
        key.update(
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(event.eventIdMostSignificantBits())
                        .putLong(event.eventIdLeastSignificantBits())
                        .array());
        key.update(metadataOf(event));
        key.update(payloadOf(event));
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(key.digest(), "AES"),
                new GCMParameterSpec(TAG_BITS, nonce));
        return cipher;
    }
}
