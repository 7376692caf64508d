package io.sierra.cluster.partition;

import java.util.random.RandomGenerator;

/**
 * Computes election terms. A term is {@code round * 1024 + node}, so unlike in Raft it identifies
 * the only node that may lead in it, regardless of membership (rule T1). Term 0 means none.
 */
public final class ElectionTerms {
    public static final int MAX_NODES = 1_024;

    /** Range of the random increment; allows one election per second for centuries. */
    private static final int MAX_ROUND_STEP = 1 << 20;

    private ElectionTerms() {}

    /**
     * Returns a random later term owned by a node (rule T2). The randomness keeps a disk restored
     * from an old copy from reusing the terms that it took after the copy was made.
     */
    static long next(long above, int node, RandomGenerator random) {
        long round = above / MAX_NODES + 1 + random.nextInt(MAX_ROUND_STEP);
        return round * MAX_NODES + node;
    }
}
