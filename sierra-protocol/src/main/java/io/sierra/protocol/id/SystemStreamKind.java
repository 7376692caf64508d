package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of system stream in which SierraDB keeps its own data. Each has an id or id prefix, the
 * names of its events, and the kinds of reads that hide it. Applications may have appended events
 * with other names. Classification allocates nothing.
 */
public enum SystemStreamKind {
    /** Read models need tombstones, so no reader omits them. */
    ERASED("$erased", List.of("StreamErased", "StreamTrimmed", "PrefixExpired")),
    USERS(
            "$users",
            List.of(Names.USER_SET, Names.USER_DELETED, Names.LOGIN_REQUIRED, Names.LOGIN_WAIVED),
            Reader.FEED,
            Reader.GROUP,
            Reader.EXPORT),
    RETENTION(
            "$retention",
            List.of(
                    Names.RULE_SET,
                    Names.RULE_REMOVED,
                    Names.RETENTION_ENABLED,
                    Names.GONE_COUNTED),
            Reader.FEED),
    GROUP(
            SystemStreamKind.GROUP_PREFIX,
            List.of("GroupChanged", "GroupDeleted"),
            Reader.FEED,
            Reader.GROUP),
    PROCESSOR(
            "$processor-",
            List.of(Names.PROCESSOR_CHANGED, Names.CONNECTOR_STARTED, Names.CONNECTOR_RESET),
            Reader.FEED),
    PENDING(SystemStreamKind.PENDING_PREFIX, List.of("Requests", "Snapshot"), Reader.values()),
    DEADLINE(
            SystemStreamKind.DEADLINE_PREFIX,
            List.of("DeadlineSet", "DeadlineCancelled"),
            Reader.values());

    public static final String GROUP_PREFIX = "$group-";
    public static final String PENDING_PREFIX = "$pending-";
    public static final String DEADLINE_PREFIX = "$deadline-";
    public static final String REASON_PREFIX = DEADLINE_PREFIX + "$reason-";

    private static final SystemStreamKind[] KINDS = values();
    private static final Pattern DEADLINE_METADATA = Pattern.compile("\\{\"stream_version\":\\d+}");

    /** The event names of the records that have no public constant. */
    public static final class Names {
        public static final String USER_SET = "UserSet";
        public static final String USER_DELETED = "UserDeleted";
        public static final String LOGIN_REQUIRED = "LoginRequired";
        public static final String LOGIN_WAIVED = "LoginWaived";
        public static final String RULE_SET = "RuleSet";
        public static final String RULE_REMOVED = "RuleRemoved";
        public static final String RETENTION_ENABLED = "RetentionEnabled";
        public static final String GONE_COUNTED = "GoneCounted";
        public static final String PROCESSOR_CHANGED = "ProcessorChanged";
        public static final String CONNECTOR_STARTED = "ConnectorStarted";
        public static final String CONNECTOR_RESET = "ConnectorReset";

        private Names() {}
    }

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
        if (!stream.startsWith("$")) {
            return null;
        }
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

    /**
     * Returns the kind that an id alone proves. That excludes {@link #DEADLINE}, because
     * applications may have streams with its prefix.
     */
    public static @Nullable SystemStreamKind ofReserved(String stream) {
        SystemStreamKind kind = of(stream);
        return kind == DEADLINE ? null : kind;
    }

    /** Returns true if the id alone proves a system stream, including one of rejection reasons. */
    public static boolean isReserved(String stream) {
        return ofReserved(stream) != null || stream.startsWith(REASON_PREFIX);
    }

    /**
     * Classifies a whole event: returns the kind of a record, or null for an application's event.
     */
    public static @Nullable SystemStreamKind ofEvent(
            String stream, String eventName, byte[] metadata, boolean isErased) {
        if (of(stream) != DEADLINE) {
            return ofRecord(stream, eventName);
        }
        return isErased
                        || (DEADLINE.eventNames.contains(eventName)
                                && DEADLINE_METADATA.matcher(new String(metadata, UTF_8)).matches())
                ? DEADLINE
                : null;
    }

    /**
     * Returns true for a stream of users, policies or checkpoints. Unlike the records that
     * subscriptions omit, these records share no transaction with application events.
     */
    public static boolean isState(byte[] stream, int lengthBytes) {
        SystemStreamKind kind = of(stream, lengthBytes);
        return Reader.FEED.omits(kind) && !Reader.SUBSCRIPTION.omits(kind);
    }

    /** Returns the stream id, or the prefix of the ids, which ends with a hyphen. */
    public String id() {
        return id;
    }

    public List<String> eventNames() {
        return eventNames;
    }
}
