package io.sierra.cluster.membership;

import io.sierra.protocol.internal.Internal;

/** User-visible features that require a minimum {@link Protocol} version on the nodes involved. */
public enum Capability {
    CUTS(Protocol.WITH_CUTS, "point-in-time backups"),
    RESIZE(Protocol.WITH_RESIZE, "`cluster resize`"),
    LONG_IDS(Protocol.WITH_FEATURES, "stream ids of more than 64 bytes"),
    SEARCH(Protocol.WITH_SEARCH, "CONTAINS"),
    CHECKS(Protocol.WITH_CHECKS, "ECHECK"),
    ERASURES(Protocol.WITH_CHECKS, "EERASE"),
    ERASE_STATUS(Protocol.WITH_CHECKS, "EERASED"),
    SHOW(Protocol.WITH_SHOW, "immediate cluster-wide effect of EERASE and ACL SETUSER"),
    PREFIX_COUNTS(Protocol.WITH_PREFIX_COUNTS, "fast ECOUNT PREFIX"),
    LIVES(Protocol.WITH_LIVES, "ESLIFE"),
    ENTRY_TIMES(Protocol.WITH_ENTRY_TIMES, "XADD"),
    SET_ASIDE(Protocol.WITH_SET_ASIDE, "EGROUP MAXDELIVERIES"),
    STREAM_GROUPS(Protocol.WITH_STREAM_GROUPS, "consumer groups on a stream"),
    TRIM_TIMES(Protocol.WITH_TRIM_TIMES, "exact placement of the ids of trimmed entries"),
    CLOCK_JUMPS(Protocol.WITH_CLOCK_JUMPS, "clock warnings of other nodes in ERETAIN"),
    DEADLINES(Protocol.WITH_DEADLINES, "ELATER"),
    @Internal
    GROUP_OPTIONS(Protocol.WITH_GROUP_OPTIONS, "the consumer group options of 0.5.0"),
    @Internal
    FRACTIONS(Protocol.WITH_FRACTIONS, "EAPPEND FRACTION"),
    @Internal
    BATCHED_SCANS(Protocol.WITH_BATCHED_SCANS, "batched reads for EFEED"),
    @Internal
    REJECTIONS(Protocol.WITH_REJECTIONS, "REJECT"),
    @Internal
    SEVERAL_PREFIXES(Protocol.WITH_REJECTIONS, "several STREAMPREFIX options in a consumer group"),
    @Internal
    FILTER_ROLLBACK(Protocol.WITH_REJECTIONS, "a lower FILTERVERSION"),
    @Internal
    GROUP_CHANGES(Protocol.WITH_GROUP_CHANGES, "more than 100 failed streams in a consumer group"),
    @Internal
    RELEASED_EVENTS(Protocol.WITH_RELEASED_EVENTS, "RELEASE"),
    @Internal
    HELD_STREAMS(Protocol.WITH_HELD_STREAMS, "HOLD"),
    @Internal
    GROUP_CLEANUP(Protocol.WITH_GROUP_CLEANUP, "the cleanup of deleted consumer groups");

    private final int protocol;
    private final String title;

    Capability(int protocol, String title) {
        this.protocol = protocol;
        this.title = title;
    }

    /** Returns the first protocol version that supports this capability. */
    int protocol() {
        return protocol;
    }

    /** Returns the name of this capability in user-facing messages. */
    String title() {
        return title;
    }
}
