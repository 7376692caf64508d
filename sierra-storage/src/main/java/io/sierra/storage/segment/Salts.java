package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/**
 * Makes salts for the digests of frames, see {@link FrameEraser}. Draws many at once: each append
 * needs one. Not for use by several threads.
 */
public final class Salts {
    private static final int DRAWN_BYTES = 4_096;
    private static final int SEED_BYTES = 32;

    private final RandomGenerator source;
    private final byte[] drawn = new byte[DRAWN_BYTES];
    private final ByteBuffer left = ByteBuffer.wrap(drawn).position(DRAWN_BYTES);

    /**
     * Salts from a source.
     *
     * @param source a {@link SecureRandom}, unless it is for a test
     */
    public Salts(RandomGenerator source) {
        this.source = source;
    }

    /**
     * A source for one store. The JVM's default one has state that all users share, and a full heap
     * in the middle of a draw can break it until the process ends.
     */
    public static SecureRandom newSource() {
        SecureRandom shared = new SecureRandom();
        try {
            SecureRandom own = SecureRandom.getInstance("SHA1PRNG");
            byte[] seed = new byte[SEED_BYTES];
            shared.nextBytes(seed);
            own.setSeed(seed);
            return own;
        } catch (NoSuchAlgorithmException _) {
            return shared;
        }
    }

    /** The next salt; never 0. */
    public int next() {
        int salt = 0;
        while (salt == 0) {
            if (!left.hasRemaining()) {
                source.nextBytes(drawn);
                left.clear();
            }
            salt = left.getInt();
        }
        return salt;
    }
}
