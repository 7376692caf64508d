package io.sierra.protocol.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The system streams: their ids, the event names of their records, and the readers that omit them.
 * Applications may have appended events with other names. Classification allocates nothing.
 */
public enum SystemStreamKind {
    /** Read models need tombstones, so no reader omits them. */
    ERASED("$erased", List.of("StreamErased", "StreamTrimmed", "PrefixExpired")),
    USERS("$users", List.of("UserSet", "UserDeleted"), Reader.FEED, Reader.GROUP, Reader.EXPORT),
    RETENTION(
            "$retention",
            List.of("RuleSet", "RuleRemoved", "RetentionEnabled", "GoneCounted"),
            Reader.FEED),
    GROUP(
            SystemStreamKind.GROUP_PREFIX,
            List.of("GroupChanged", "GroupDeleted"),
            Reader.FEED,
            Reader.GROUP),
    PROCESSOR("$processor-", List.of("ProcessorChanged"), Reader.FEED),
    PENDING(SystemStreamKind.PENDING_PREFIX, List.of("Requests", "Snapshot"), Reader.values()),
    DEADLINE(
            SystemStreamKind.DEADLINE_PREFIX,
            List.of("DeadlineSet", "DeadlineCancelled"),
            Reader.values());

    public static final String GROUP_PREFIX = "$group-";
    public static final String PENDING_PREFIX = "$pending-";
    public static final String DEADLINE_PREFIX = "$deadline-";

    private static final SystemStreamKind[] KINDS = values();

    /** The readers that omit some kinds by default. {@code EPSCAN} omits none. */
    public enum Reader {
        /** {@code EPSUB}, {@code EPREAD}, channels, and the lists and counts of streams. */
        SUBSCRIPTION,
        /** The members of an {@code EPSUB} group. */
        GROUP,
        /** {@code EFEED}, and the Java client's typed consumers. */
        FEED,
        EXPORT;

        public boolean omits(@Nullable SystemStreamKind kind) {
            return kind != null && kind.omittedBy.contains(this);
        }

        /** Returns true if a stream id, or a prefix of ids, names a kind that this reader omits. */
        public boolean omits(String stream) {
            return omits(of(stream));
        }
    }

    private final String id;
    private final boolean isPrefix;

    @SuppressWarnings("ImmutableEnumChecker") // never modified
    private final byte[] utf8;

    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
    private final List<String> eventNames;

    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
    private final Set<Reader> omittedBy;

    SystemStreamKind(String id, List<String> eventNames, Reader... omittedBy) {
        this.id = id;
        this.isPrefix = id.endsWith("-");
        this.utf8 = id.getBytes(UTF_8);
        this.eventNames = eventNames;
        this.omittedBy = Set.of(omittedBy);
    }

    /** Returns the kind of a stream, or null for an application's stream. */
    public static @Nullable SystemStreamKind of(String stream) {
        for (SystemStreamKind kind : KINDS) {
            if (kind.isPrefix ? stream.startsWith(kind.id) : stream.equals(kind.id)) {
                return kind;
            }
        }
        return null;
    }

    /** Like {@link #of(String)}, for the first {@code lengthBytes} of an id in UTF-8. */
    public static @Nullable SystemStreamKind of(byte[] stream, int lengthBytes) {
        if (lengthBytes > 0 && stream[0] == '$') {
            for (SystemStreamKind kind : KINDS) {
                int length = kind.utf8.length;
                int compared = kind.isPrefix ? Math.min(length, lengthBytes) : lengthBytes;
                if (Arrays.equals(stream, 0, compared, kind.utf8, 0, length)) {
                    return kind;
                }
            }
        }
        return null;
    }

    /** Like {@link #of(String)}, but also null unless the kind's records have this event name. */
    public static @Nullable SystemStreamKind ofRecord(String stream, String eventName) {
        SystemStreamKind kind = of(stream);
        return kind != null && kind.eventNames.contains(eventName) ? kind : null;
    }

    /** Returns the stream id, or the prefix of the ids, which ends with a hyphen. */
    public String id() {
        return id;
    }

    public List<String> eventNames() {
        return eventNames;
    }
}
