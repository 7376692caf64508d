package io.sierra.cluster.membership;

import io.sierra.storage.Features;
import java.util.Set;

/**
 * Versions of the protocol between nodes that one of them knows. Neighbouring releases work
 * together, so that a cluster can be upgraded node by node:
 *
 * <pre>
 * version what is new in it
 *       1 everything that the first clusters send
 *       2 nodes pause for a backup; all go by the last {@code sierradb cluster resize};
 *         idle leaders are silent for longer, and nodes send heartbeats
 *       3 stores list their features, and nodes work with those that know them
 *       4 appends may have conditions on other streams; events can be erased
 *       5 nodes propose a feature before they use it, and tell their addresses for TLS
 *         replies to erasures and to changes of users wait for all nodes
 *         nodes search for a text on behalf of others
 *         nodes count the streams with a prefix on behalf of others
 *       6 the leader gives entries their times; streams have groups of workers
 *         groups of partitions set events aside
 *         nodes tell where the life of a stream begins
 *       7 nodes report the latest trimmed time of a stream
 *         nodes report an unconfirmed jump of their clock
 * </pre>
 *
 * <p>A message, or something that is stored for other nodes to read, that is newer than version 1
 * waits until {@link Membership#commonProtocol} is its version, or goes only to nodes that have its
 * {@link Capability}. Fields that are added at the end of a message, as of {@link Hello}, need not
 * wait: older nodes do not read them.
 *
 * @param newest that the node knows
 * @param oldest that it still can speak
 */
public record Protocol(int newest, int oldest) {
    /** First version in which nodes pause for a backup. */
    public static final int WITH_CUTS = 2;

    /** First version in which nodes tell each other of a {@link Resize}. */
    public static final int WITH_RESIZE = 2;

    /** First version in which idle leaders are silent for longer. */
    public static final int WITH_RESTS = 2;

    /** First version in which nodes know that stores have features. */
    static final int WITH_FEATURES = 3;

    /** First version in which nodes search for a text on behalf of others. */
    static final int WITH_SEARCH = 5;

    /** First version in which appends have conditions on other streams. */
    public static final int WITH_CHECKS = 4;

    /** First version in which nodes tell which features are only proposed. */
    static final int WITH_PROPOSALS = 5;

    /** First version in which a node can have the others show a partition up to an end. */
    static final int WITH_SHOW = 5;

    /** First version in which nodes count the streams with a prefix on behalf of others. */
    static final int WITH_PREFIX_COUNTS = 5;

    /** First version in which nodes tell their addresses for TLS. */
    static final int WITH_TLS_ADDRESS = 5;

    /** First version in which nodes tell where the life of a stream begins. */
    static final int WITH_LIVES = 6;

    /** First version in which the leader gives entries their times. */
    public static final int WITH_ENTRY_TIMES = 6;

    /** First version in which groups of partitions set events aside. */
    static final int WITH_SET_ASIDE = 6;

    /** First version in which streams have groups of workers. */
    public static final int WITH_STREAM_GROUPS = 6;

    /** First version in which nodes report the latest trimmed time of a stream. */
    static final int WITH_TRIM_TIMES = 7;

    /** First version in which nodes report an unconfirmed jump of their clock. */
    static final int WITH_CLOCK_JUMPS = 7;

    /** Protocol of this program. */
    public static final Protocol OWN = new Protocol(7, 1);

    /** Protocol of nodes that do not tell any: they are older than the second version. */
    static final Protocol FIRST = new Protocol(1, 1);

    /** Protocol of a node with such a store: nodes that do not know of features refuse it. */
    public static Protocol ownWith(Set<String> features) {
        return Features.UNLISTED.containsAll(features)
                ? OWN
                : new Protocol(OWN.newest, WITH_FEATURES);
    }

    /** Whether there is a version that both can speak. */
    boolean fits(Protocol other) {
        return newest >= other.oldest && other.newest >= oldest;
    }

    @Override
    public String toString() {
        return oldest == newest
                ? "protocol " + newest
                : "protocols %d to %d".formatted(oldest, newest);
    }
}
