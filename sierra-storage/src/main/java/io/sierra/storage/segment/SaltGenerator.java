package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/**
 * Generates the random salts that keep a frame's digest from revealing erased contents; see {@link
 * FrameEraser}. Random bytes are drawn in batches, because every append needs a salt. Not
 * thread-safe.
 */
public final class SaltGenerator {
    private static final int DRAWN_BYTES = 4_096;
    private static final int SEED_BYTES = 32;

    private final RandomGenerator source;
    private final byte[] drawn = new byte[DRAWN_BYTES];
    private final ByteBuffer unused = ByteBuffer.wrap(drawn).position(DRAWN_BYTES);

    /** Creates a generator. Outside of tests, {@code source} must be a {@link SecureRandom}. */
    public SaltGenerator(RandomGenerator source) {
        this.source = source;
    }

    /**
     * Returns a private random source for one store. The JVM's default source has shared state,
     * which an OutOfMemoryError during a draw can corrupt for the life of the process.
     */
    public static SecureRandom newSecureRandom() {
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

    /** Returns the next salt, which is never 0. */
    public int next() {
        int salt = 0;
        while (salt == 0) {
            if (!unused.hasRemaining()) {
                source.nextBytes(drawn);
                unused.clear();
            }
            salt = unused.getInt();
        }
        return salt;
    }
}
