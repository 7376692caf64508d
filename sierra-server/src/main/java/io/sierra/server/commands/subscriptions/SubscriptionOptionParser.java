package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.EventFilterOptionParser;
import io.sierra.server.commands.GapOptionParser;
import io.sierra.server.commands.GroupCommandSupport;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the options after {@code WITH} in the subscription commands ESUB and EPSUB: at least one,
 * in any order, each at most once, except for the prefixes of EPSUB.
 */
final class SubscriptionOptionParser {
    private static final String CAUGHTUP = "CAUGHTUP";
    private static final String HEARTBEAT = "HEARTBEAT";
    private static final String FORMAT = "FORMAT";
    private static final String PUSH = "PUSH";
    private static final String GROUP = "GROUP";
    private static final String PARTITION_KEY = "PARTITION_KEY";

    private static final long MIN_HEARTBEAT_MILLIS = 100;
    private static final long MAX_HEARTBEAT_MILLIS = 3_600_000;

    private static final Pattern PUSH_KIND = Pattern.compile("[A-Za-z0-9_.-]{1,32}");

    /** Push kinds that client libraries handle themselves or mistake for replies. */
    private static final Set<String> RESERVED_KINDS =
            Set.of(
                    "message",
                    "pmessage",
                    "smessage",
                    "subscribe",
                    "unsubscribe",
                    "psubscribe",
                    "punsubscribe",
                    "ssubscribe",
                    "sunsubscribe",
                    "invalidate",
                    "pong",
                    "moving",
                    "migrating",
                    "migrated",
                    "failing_over",
                    "failed_over",
                    "smigrating",
                    "smigrated");

    private final ArgumentCursor words;
    private final EventFilterOptionParser filter;
    private final GapOptionParser gaps;
    private final boolean isForPartitions;
    private boolean caughtUp;
    private long heartbeatMillis;
    private boolean json;
    private @Nullable String pushKind;
    private @Nullable String group;
    private @Nullable PartitionKey key;

    SubscriptionOptionParser(ArgumentCursor words, boolean isForPartitions) {
        this.words = words;
        this.isForPartitions = isForPartitions;
        this.filter =
                new EventFilterOptionParser(words, isForPartitions ? StreamPrefixes.MAX_COUNT : 1);
        this.gaps = new GapOptionParser(words);
    }

    @Nullable String group() {
        return group;
    }

    GapOptions gapOptions() {
        return new GapOptions(
                gaps.policy(/* isCompleteByDefault= */ group != null), gaps.sinceMillis(), key);
    }

    SubscriptionOptions take() {
        do {
            takeOption();
        } while (!words.atEnd());
        checkGapOptions();
        return new SubscriptionOptions(
                caughtUp, heartbeatMillis, filter.names(), filter.prefixes(), json, pushKind);
    }

    private void takeOption() {
        if (words.takeKeyword(CAUGHTUP)) {
            ArgumentCursor.requireNotDuplicate(!caughtUp, "caughtup");
            caughtUp = true;
        } else if (words.takeKeyword(HEARTBEAT)) {
            ArgumentCursor.requireNotDuplicate(heartbeatMillis == 0, "heartbeat");
            heartbeatMillis = takeHeartbeat();
        } else if (words.takeKeyword(FORMAT)) {
            ArgumentCursor.requireNotDuplicate(!json, "format");
            words.requireKeyword("JSON", "JSON after FORMAT");
            json = true;
        } else if (words.takeKeyword(PUSH)) {
            ArgumentCursor.requireNotDuplicate(pushKind == null, "push kind");
            pushKind = takePushKind();
        } else if (words.takeKeyword(GROUP)) {
            ArgumentCursor.requireNotDuplicate(group == null, "group");
            group = GroupCommandSupport.takeGroup(words);
        } else if (!filter.takeNames() && !filter.takeStreamPrefix() && !takeGapOption()) {
            throw words.unexpectedArgumentError(
                    isForPartitions
                            ? "CAUGHTUP, HEARTBEAT, NAMES, STREAMPREFIX, FORMAT, PUSH, GROUP,"
                                    + " SINCE, COMPLETE, ALLOWEXPIRED or PARTITION_KEY"
                            : "CAUGHTUP, HEARTBEAT, NAMES, STREAMPREFIX, FORMAT, PUSH or GROUP");
        }
    }

    private boolean takeGapOption() {
        if (isForPartitions && words.takeKeyword(PARTITION_KEY)) {
            ArgumentCursor.requireNotDuplicate(key == null, "partition key");
            key = words.takePartitionKey();
            return true;
        }
        return isForPartitions && gaps.takeOption();
    }

    private void checkGapOptions() {
        if (group != null) {
            gaps.requireValidForGroup();
        }
        if (group != null && key != null) {
            throw ArgumentCursor.invalidArgument(
                    "PARTITION_KEY cannot be combined with GROUP: a group needs the events of all"
                            + " keys");
        }
        if (gaps.isSinceFirst()) {
            throw ArgumentCursor.invalidArgument(
                    "SINCE FIRST needs the token of EFEED: store the time of the consumer's first"
                            + " start, and pass it after SINCE");
        }
    }

    private long takeHeartbeat() {
        long millis = words.takeNumber("milliseconds after HEARTBEAT");
        if (millis < MIN_HEARTBEAT_MILLIS || millis > MAX_HEARTBEAT_MILLIS) {
            throw ArgumentCursor.invalidArgument(
                    "heartbeat must be 100 to 3600000 milliseconds, but got " + millis);
        }
        return millis;
    }

    private String takePushKind() {
        byte[] word = words.takeBytes("kind after PUSH");
        String kind = new String(word, StandardCharsets.UTF_8);
        if (!PUSH_KIND.matcher(kind).matches()) {
            throw ArgumentCursor.invalidArgument(
                    "push kind must be 1 to 32 letters, digits, '_', '-' or '.'");
        }
        if (RESERVED_KINDS.contains(kind.toLowerCase(Locale.ROOT))) {
            throw ArgumentCursor.invalidArgument(
                    "push kind '"
                            + kind
                            + "' is reserved by Redis client libraries: choose another name");
        }
        return kind;
    }
}
