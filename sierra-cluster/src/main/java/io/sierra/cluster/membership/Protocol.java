package io.sierra.cluster.membership;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.Features;
import java.util.Set;

/**
 * The range of node protocol versions that a node supports. Adjacent releases interoperate, which
 * allows rolling upgrades:
 *
 * <pre>
 * version additions
 *       1 the original cluster protocol
 *       2 point-in-time backups; {@code sierradb cluster resize};
 *         node heartbeats, and a longer heartbeat interval for idle leaders
 *       3 store features, which a node must support to join
 *       4 appends with conditions on other streams; erasure
 *       5 feature proposals; TLS addresses; remote text search and prefix counts;
 *         erasures and user changes are visible on all nodes before the reply
 *       6 leader-assigned entry times; stream consumer groups; parked events;
 *         remote lookup of the start of a stream generation
 *       7 remote lookup of a stream's latest trimmed time and of unconfirmed clock jumps;
 *         deadlines
 *       8 a stored agreement on the version; ordinary streams with the prefix of deadlines
 *       9 rejected events, filter rollbacks and several prefixes in the state of consumer groups
 *      10 the state of a consumer group as a snapshot and changes; replication of accepted losses
 *      11 released events in consumer groups; a stream's erasure progress includes its snapshots
 *      12 log entries for healing a corrupt replica; reports of corrupt replicas;
 *         held streams in consumer groups
 * </pre>
 *
 * <p>A message or replicated record newer than version 1 must wait until {@link
 * Membership#commonProtocol} reaches its version, or go only to nodes with its {@link Capability}.
 * Fields appended to a message such as {@link Hello} need not wait, as older nodes ignore them.
 *
 * @param newest newest supported version
 * @param oldest oldest supported version
 */
public record Protocol(int newest, int oldest) {
    /** First protocol version in which nodes pause commits for a backup. */
    public static final int WITH_CUTS = 2;

    /** First version in which nodes exchange {@link Resize} requests. */
    public static final int WITH_RESIZE = 2;

    /** First version in which idle leaders use a longer heartbeat interval. */
    public static final int WITH_RESTS = 2;

    /** First version that supports store features. */
    static final int WITH_FEATURES = 3;

    /** First version that supports text search on a remote replica. */
    static final int WITH_SEARCH = 5;

    /** First version in which appends have conditions on other streams. */
    public static final int WITH_CHECKS = 4;

    /** First version in which nodes report which features are only proposed. */
    static final int WITH_PROPOSALS = 5;

    /** First version that supports the cluster-wide read barrier. */
    static final int WITH_SHOW = 5;

    /** First protocol version that can count streams by prefix on a remote replica. */
    static final int WITH_PREFIX_COUNTS = 5;

    /** First version in which nodes announce their TLS addresses. */
    static final int WITH_TLS_ADDRESS = 5;

    /** First version in which nodes report where a stream generation starts. */
    static final int WITH_LIVES = 6;

    /** First version in which the leader assigns the timestamps of XADD entries. */
    public static final int WITH_ENTRY_TIMES = 6;

    /** First version in which partition consumer groups can park events. */
    static final int WITH_SET_ASIDE = 6;

    /** First version that supports consumer groups on streams. */
    public static final int WITH_STREAM_GROUPS = 6;

    /** First version in which nodes report the latest trimmed time of a stream. */
    static final int WITH_TRIM_TIMES = 7;

    /** First version in which nodes report an unconfirmed jump of their clock. */
    static final int WITH_CLOCK_JUMPS = 7;

    /** First version in which leaders store and fire deadlines. */
    static final int WITH_DEADLINES = 7;

    /** First version in which nodes preserve the options of a consumer group. */
    static final int WITH_GROUP_OPTIONS = 8;

    /** First version that tells a client's fraction of a millisecond from an assigned time. */
    static final int WITH_FRACTIONS = 8;

    /** First version in which one read request can scan many partitions. */
    static final int WITH_BATCHED_SCANS = 8;

    /** First version in which nodes preserve a consumer group's rejections and filter history. */
    static final int WITH_REJECTIONS = 9;

    /** First version that reads a consumer group's state from a snapshot and its changes. */
    static final int WITH_GROUP_CHANGES = 10;

    /** First version in which replicas store an accepted loss that another replica sends. */
    @Internal public static final int WITH_LOST_RUNS = 10;

    /** First version that tells the released events of a consumer group from failed events. */
    static final int WITH_RELEASED_EVENTS = 11;

    /** First version in which the erasure progress of a stream includes its snapshots. */
    @Internal public static final int WITH_SNAPSHOT_PROGRESS = 11;

    /** First version in which nodes report corrupt replicas, and supply entries to heal them. */
    @Internal public static final int WITH_HEALING = 12;

    /** First version that leaves a held stream of a consumer group with its member. */
    static final int WITH_HELD_STREAMS = 12;

    /** First version that drops a loaded consumer group once all of its records are trimmed. */
    static final int WITH_GROUP_CLEANUP = 13;

    /** The range that this release supports. */
    public static final Protocol OWN = new Protocol(13, 1);

    /** Assumed for nodes that report no range, which predate version 2. */
    static final Protocol FIRST = new Protocol(1, 1);

    /** Returns the version range to announce, which excludes nodes too old for these features. */
    public static Protocol ownWith(Set<String> features) {
        return Features.UNLISTED.containsAll(features)
                ? OWN
                : new Protocol(OWN.newest, WITH_FEATURES);
    }

    /** Returns true if the two ranges have a version in common. */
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
