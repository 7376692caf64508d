package io.sierra.cluster.membership;

/**
 * The range of node protocol versions that a node supports. Two nodes work together only if their
 * ranges overlap. The ranges of consecutive releases do, which allows rolling upgrades.
 *
 * <p>A message or replicated record that is newer than the oldest version must wait until every
 * node has confirmed its version, or go only to nodes that announce its version. Fields appended to
 * a message such as {@link Handshake} need not wait, as older nodes ignore them.
 *
 * @param newest newest supported version
 * @param oldest oldest supported version
 */
public record ProtocolVersionRange(int newest, int oldest) {
    /** The version from which consumers have a start, and trims are deliverable. */
    public static final int DELIVERABLE_TRIMS = 15;

    /** The range that this release supports. */
    public static final ProtocolVersionRange OWN = new ProtocolVersionRange(15, 14);

    /** The first release that supports the oldest version of {@link #OWN}. */
    private static final String OLDEST_RELEASE = "0.11.0";

    /** Returns true if the two ranges have a version in common. */
    boolean fits(ProtocolVersionRange other) {
        return newest >= other.oldest && other.newest >= oldest;
    }

    /** Returns the error, with the upgrade step, for a node whose range does not fit. */
    static String rejectionReason(String version, ProtocolVersionRange other) {
        String step =
                other.newest < OWN.oldest
                        ? "Upgrade that node to %s first, or stop all nodes and upgrade them together"
                                .formatted(OLDEST_RELEASE)
                        : "Upgrade this node";
        return "no common cluster protocol: the other node runs version %s with %s, but this node supports %s. %s"
                .formatted(version, other, OWN, step);
    }

    @Override
    public String toString() {
        return oldest == newest
                ? "protocol " + newest
                : "protocols %d to %d".formatted(oldest, newest);
    }
}
