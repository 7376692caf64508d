package io.sierra.cluster.transport;

import java.util.concurrent.ThreadLocalRandom;
import org.jgroups.Address;
import org.jgroups.util.UUID;

/**
 * Identifies one process of a node. Encoded in the JGroups address, so every message carries it.
 *
 * @param incarnation unique per process, and greater for a later process if the clock is right
 */
record PeerId(int node, long incarnation) {
    /** The node index occupies the top 16 bits of an address, so that node 0 sorts first. */
    private static final int NODE_SHIFT = 48;

    /** Number of random low bits in an incarnation; the rest hold milliseconds until year 2248. */
    private static final int TIME_SHIFT = 20;

    static PeerId ofThisProcess(int node) {
        long random = ThreadLocalRandom.current().nextLong(1L << TIME_SHIFT);
        return new PeerId(node, System.currentTimeMillis() << TIME_SHIFT | random);
    }

    static PeerId of(Address address) {
        UUID uuid = (UUID) address;
        return new PeerId(
                (int) (uuid.getMostSignificantBits() >>> NODE_SHIFT),
                uuid.getLeastSignificantBits());
    }

    Address toAddress() {
        return new UUID((long) node << NODE_SHIFT, incarnation);
    }
}
