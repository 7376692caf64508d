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
    /** The text after the {@code #} of a rule. */
    String text();

    /** Whether this is the hash of {@code password}. */
    boolean isOf(byte[] password);

    /** Hashes a new password. Takes as long as {@link Slow#isOf}: not for event loops. */
    static PasswordHash of(byte[] password) {
        return Slow.of(password);
    }

    /** The hash with this text; null if there is none. */
    static @Nullable PasswordHash parse(String text) {
        return text.startsWith(Slow.PREFIX) ? Slow.parse(text) : Quick.parse(text);
    }

    /**
     * SHA-256 as in Redis, of which a graphics card tries billions in a second. It is read for the
     * sake of existing files, and not used for passwords that are stored.
     */
    record Quick(String text) implements PasswordHash {
        private static final int LENGTH = 64;

        static Quick of(byte[] password) {
            return new Quick(HexFormat.of().formatHex(sha256(password)));
        }

        static @Nullable Quick parse(String text) {
            return text.length() == LENGTH && text.matches("[0-9a-f]+") ? new Quick(text) : null;
        }

        @Override
        public boolean isOf(byte[] password) {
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

    /** PBKDF2 with HMAC-SHA-512: {@code pbkdf2:<iterations>:<salt>:<key>}, both in hexadecimal. */
    record Slow(String text) implements PasswordHash {
        private static final String PREFIX = "pbkdf2:";

        /** The number that OWASP recommends; takes about a fifth of a second. */
        private static final int ITERATIONS = 210_000;

        /**
         * System property that makes new hashes cheap for tests. Ignored unless assertions are
         * enabled.
         */
        private static final String ITERATIONS_IN_TESTS = "sierra.passwordIterations";

        /** Limit against rules that would block all logins by a slow hash. */
        private static final int MAX_ITERATIONS = 10_000_000;

        private static final int SALT_BYTES = 16;
        private static final int KEY_BYTES = 32;
        private static final SecureRandom RANDOM = new SecureRandom();

        static Slow of(byte[] password) {
            byte[] salt = new byte[SALT_BYTES];
            RANDOM.nextBytes(salt);
            HexFormat hex = HexFormat.of();
            int iterations = iterations();
            byte[] key = key(password, salt, iterations);
            return new Slow(
                    PREFIX + iterations + ":" + hex.formatHex(salt) + ":" + hex.formatHex(key));
        }

        private static int iterations() {
            return Slow.class.desiredAssertionStatus()
                    ? Math.clamp(Integer.getInteger(ITERATIONS_IN_TESTS, ITERATIONS), 1, ITERATIONS)
                    : ITERATIONS;
        }

        static @Nullable Slow parse(String text) {
            boolean hasForm = text.matches("pbkdf2:[1-9]\\d{0,7}:([0-9a-f]{2}){8,64}:[0-9a-f]{64}");
            return hasForm && Integer.parseInt(text.split(":", -1)[1]) <= MAX_ITERATIONS
                    ? new Slow(text)
                    : null;
        }

        @Override
        public boolean isOf(byte[] password) {
            String[] parts = text.split(":", -1);
            HexFormat hex = HexFormat.of();
            byte[] key = key(password, hex.parseHex(parts[2]), Integer.parseInt(parts[1]));
            return MessageDigest.isEqual(key, hex.parseHex(parts[3]));
        }

        private static byte[] key(byte[] password, byte[] salt, int iterations) {
            // One character per byte: a password need not be text.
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
