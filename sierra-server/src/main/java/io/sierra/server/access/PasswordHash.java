package io.sierra.server.access;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.spec.InvalidKeySpecException;
import java.util.HexFormat;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/** The stored form of a password. Hashes with the same text are equal. */
sealed interface PasswordHash {
    /** Returns the hash as it appears after {@code #} in an ACL rule. */
    String text();

    boolean matches(byte[] password);

    /** Hashes a new password. Deliberately slow, so not for event loops. */
    static PasswordHash of(byte[] password) {
        return Pbkdf2.of(password);
    }

    /** Parses the text of a hash; returns null if the text is malformed. */
    static @Nullable PasswordHash parse(String text) {
        return text.startsWith(Pbkdf2.PREFIX) ? Pbkdf2.parse(text) : Sha256.parse(text);
    }

    /**
     * Unsalted SHA-256 as in Redis, which a GPU can try billions of times per second. Accepted in
     * existing ACL files, but never used to store a new password.
     */
    record Sha256(String text) implements PasswordHash {
        private static final int LENGTH = 64;

        static Sha256 of(byte[] password) {
            return new Sha256(HexFormat.of().formatHex(sha256(password)));
        }

        static @Nullable Sha256 parse(String text) {
            return text.length() == LENGTH && text.matches("[0-9a-f]+") ? new Sha256(text) : null;
        }

        @Override
        public boolean matches(byte[] password) {
            return MessageDigest.isEqual(sha256(password), HexFormat.of().parseHex(text));
        }

        private static byte[] sha256(byte[] bytes) {
            try {
                return MessageDigest.getInstance("SHA-256").digest(bytes);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(
                        "this Java runtime lacks the required algorithm SHA-256", e);
            }
        }
    }

    /** PBKDF2 with HMAC-SHA-512: {@code pbkdf2:<iterations>:<hex salt>:<hex key>}. */
    record Pbkdf2(String text) implements PasswordHash {
        private static final String PREFIX = "pbkdf2:";

        /** The iteration count that OWASP recommends; takes about 0.2 seconds. */
        private static final int ITERATIONS = 210_000;

        /** System property that makes new hashes cheap; honored only with assertions enabled. */
        private static final String ITERATIONS_IN_TESTS = "sierra.passwordIterations";

        /** Keeps an ACL rule with an extremely slow hash from blocking all logins. */
        private static final int MAX_ITERATIONS = 10_000_000;

        private static final int SALT_BYTES = 16;
        private static final int KEY_BYTES = 32;
        private static final SecureRandom RANDOM = new SecureRandom();

        static Pbkdf2 of(byte[] password) {
            byte[] salt = new byte[SALT_BYTES];
            RANDOM.nextBytes(salt);
            HexFormat hex = HexFormat.of();
            int iterations = iterations();
            byte[] key = key(password, salt, iterations);
            return new Pbkdf2(
                    PREFIX + iterations + ":" + hex.formatHex(salt) + ":" + hex.formatHex(key));
        }

        private static int iterations() {
            return Pbkdf2.class.desiredAssertionStatus()
                    ? Math.clamp(Integer.getInteger(ITERATIONS_IN_TESTS, ITERATIONS), 1, ITERATIONS)
                    : ITERATIONS;
        }

        static @Nullable Pbkdf2 parse(String text) {
            boolean hasForm = text.matches("pbkdf2:[1-9]\\d{0,7}:([0-9a-f]{2}){8,64}:[0-9a-f]{64}");
            return hasForm && Integer.parseInt(text.split(":", -1)[1]) <= MAX_ITERATIONS
                    ? new Pbkdf2(text)
                    : null;
        }

        @Override
        public boolean matches(byte[] password) {
            String[] parts = text.split(":", -1);
            HexFormat hex = HexFormat.of();
            byte[] key = key(password, hex.parseHex(parts[2]), Integer.parseInt(parts[1]));
            return MessageDigest.isEqual(key, hex.parseHex(parts[3]));
        }

        private static byte[] key(byte[] password, byte[] salt, int iterations) {
            // One character per byte, because a password may be binary.
            char[] characters = new String(password, StandardCharsets.ISO_8859_1).toCharArray();
            PBEKeySpec spec = new PBEKeySpec(characters, salt, iterations, KEY_BYTES * Byte.SIZE);
            try {
                return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                        .generateSecret(spec)
                        .getEncoded();
            } catch (InvalidKeySpecException e) {
                throw new IllegalArgumentException("cannot derive a key from the password", e);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(
                        "this Java runtime lacks the required algorithm PBKDF2", e);
            } finally {
                spec.clearPassword();
            }
        }
    }
}
