package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.feed.FeedFilters;
import io.sierra.consumers.feed.GroupAckToken;
import io.sierra.consumers.feed.PollingMember;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.ReadableStreams;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.consumers.groups.delivery.AbstractGroupMember;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.monitoring.FeedConsumerRegistry.MemberKey;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventFilterOptionParser;
import io.sierra.server.commands.EventFormatOptionParser;
import io.sierra.server.commands.GapOptionParser;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.EventReplyFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The parsed options of EFEED, which may appear in any order. */
final class FeedArguments {
    private static final long DEFAULT_COUNT = 1_000;
    private static final int MAX_NAME_BYTES = 255;
    private static final int MAX_HOLDS = 1_000;
    private static final long MAX_FILTER_VERSION = 999_999_999_999_999_999L;
    private static final Start START = new Start.At(0);

    private final EventFilterOptionParser filter;
    private final GapOptionParser gaps;
    private boolean hasAfter;
    private @Nullable FeedToken token;
    private @Nullable Start from;
    private long count;
    private long blockMillis = Poll.NO_WAIT;
    private boolean isJson;
    private EventReplyFormat fields = EventReplyFormat.MAP;
    private @Nullable String name;
    private @Nullable MemberKey member;
    private boolean hasAck;
    private @Nullable GroupAckToken ack;
    private final List<Rejection> rejections = new ArrayList<>();
    private final Map<Integer, Set<String>> holds = new HashMap<>();
    private int holdCount;
    private boolean leaves;
    private @Nullable Integer maxDeliveries;
    private boolean hasErasures;
    private long filterVersion;
    private boolean isDryRun;

    /** The token after AFTER or ACK. */
    private TokenText tokenText = TokenText.EMPTY;

    FeedArguments(ArgumentCursor words) {
        filter = new EventFilterOptionParser(words, StreamPrefixes.MAX_COUNT);
        gaps = new GapOptionParser(words);
        while (!words.atEnd()) {
            takeOption(words);
        }
        checkGroupOptions();
        if (isJson && !fields.isMap()) {
            throw ArgumentCursor.invalidArgument("FIELDS cannot be combined with FORMAT JSON");
        }
        if (hasErasures && filter.prefixes().isEmpty()) {
            throw ArgumentCursor.invalidArgument(
                    "ERASURES needs STREAMPREFIX; without a prefix, add StreamErased to NAMES");
        }
        if (token != null && token.filterHash() != filterHash()) {
            if (filterVersion <= tokenText.filterVersion()) {
                throw ArgumentCursor.invalidArgument(
                        "the token after AFTER was returned for another filter: pass the same"
                                + " STREAMPREFIX and NAMES as before, or start again with an empty"
                                + " token. To keep the position, pass a FILTERVERSION above "
                                + tokenText.filterVersion());
            }
            token = new FeedToken(filterHash(), token.next(), token.hashes());
        }
    }

    private void checkGroupOptions() {
        for (Rejection rejection : rejections) {
            if (ack == null) {
                throw ArgumentCursor.invalidArgument(
                        "REJECT needs GROUP, and ACK with the token of the event's page");
            }
            if (ack.checkpoints().stream()
                    .noneMatch(each ->
                            each.partitionId() == rejection.partitionId()
                                    && each.next() > rejection.sequence())) {
                throw ArgumentCursor.invalidArgument(rejection.notInPageError());
            }
        }
        if (member != null) {
            gaps.requireValidForGroup();
            if (isDryRun) {
                throw ArgumentCursor.invalidArgument("DRYRUN cannot be combined with GROUP");
            }
        }
        if (member == null) {
            if (maxDeliveries != null) {
                throw ArgumentCursor.invalidArgument("MAXDELIVERIES needs GROUP");
            }
            if (!holds.isEmpty()) {
                throw ArgumentCursor.invalidArgument("HOLD needs GROUP");
            }
            if (hasAck || leaves) {
                throw ArgumentCursor.invalidArgument(
                        "the options ACK and LEAVE need GROUP; without a group, use AFTER");
            }
        } else if (hasAfter || name != null) {
            throw ArgumentCursor.invalidArgument(
                    "a group cannot be combined with AFTER or NAME: pass the token after ACK");
        } else if (ack != null
                && filterVersion <= tokenText.filterVersion()
                && ack.scope() != GroupAckToken.scopeOf(member, filterHash())) {
            throw ArgumentCursor.invalidArgument(
                    "the token after ACK was returned for another group, consumer or filter: pass"
                            + " the same arguments as before, or an empty token");
        }
    }

    private void takeOption(ArgumentCursor words) {
        if (words.takeKeyword("AFTER")) {
            ArgumentCursor.requireNotDuplicate(!hasAfter, "AFTER");
            hasAfter = true;
            token = takeToken(words, "AFTER", FeedToken::decode);
        } else if (words.takeKeyword("GROUP")) {
            ArgumentCursor.requireNotDuplicate(member == null, "GROUP");
            member =
                    new MemberKey(
                            GroupCommandSupport.takeGroup(words), takeName(words, "consumer name"));
        } else if (words.takeKeyword("ACK")) {
            ArgumentCursor.requireNotDuplicate(!hasAck, "ACK");
            hasAck = true;
            ack = takeToken(words, "ACK", GroupAckToken::decode);
        } else if (words.takeKeyword("REJECT")) {
            int partitionId =
                    Math.clamp(words.takeNumber("partition_id after REJECT"), 0, Integer.MAX_VALUE);
            long sequence = words.takeNumber("partition_sequence after REJECT <partition_id>");
            rejections.add(
                    GroupCommandSupport.takeRejection(words).withPosition(partitionId, sequence));
        } else if (words.takeKeyword("HOLD")) {
            takeHold(words);
        } else if (words.takeKeyword("LEAVE")) {
            ArgumentCursor.requireNotDuplicate(!leaves, "LEAVE");
            leaves = true;
        } else if (words.takeKeyword("MAXDELIVERIES")) {
            ArgumentCursor.requireNotDuplicate(maxDeliveries == null, "MAXDELIVERIES");
            maxDeliveries = GroupCommandSupport.takeMaxDeliveries(words);
        } else if (words.takeKeyword("NAME")) {
            ArgumentCursor.requireNotDuplicate(name == null, "NAME");
            name = takeName(words, "name after NAME");
        } else if (words.takeKeyword("FROM")) {
            ArgumentCursor.requireNotDuplicate(from == null, "FROM");
            from = takeStart(words);
        } else if (words.takeKeyword("DRYRUN")) {
            ArgumentCursor.requireNotDuplicate(!isDryRun, "DRYRUN");
            isDryRun = true;
        } else if (words.takeKeyword("COUNT")) {
            ArgumentCursor.requireNotDuplicate(count == 0, "count");
            count = words.takePositiveNumber();
        } else if (words.takeKeyword("BLOCK")) {
            ArgumentCursor.requireNotDuplicate(!mayBlock(), "block");
            blockMillis = words.takeNumber("milliseconds after BLOCK");
        } else if (words.takeKeyword("FORMAT")) {
            ArgumentCursor.requireNotDuplicate(!isJson, "FORMAT");
            words.requireKeyword("JSON", "JSON after FORMAT");
            isJson = true;
        } else if (words.takeKeyword("FIELDS")) {
            fields = EventFormatOptionParser.takeFields(words, fields);
        } else if (!gaps.takeOption()) {
            takeFilterOption(words);
        }
    }

    private void takeHold(ArgumentCursor words) {
        if (++holdCount > MAX_HOLDS) {
            throw ArgumentCursor.invalidArgument(
                    "HOLD can be given at most " + MAX_HOLDS + " times");
        }
        int partitionId =
                Math.clamp(words.takeNumber("partition_id after HOLD"), 0, Integer.MAX_VALUE);
        String stream = words.takeStreamId("stream_id after HOLD <partition_id>").toString();
        holds.computeIfAbsent(partitionId, _ -> new HashSet<>()).add(stream);
    }

    private void takeFilterOption(ArgumentCursor words) {
        if (words.takeKeyword("ERASURES")) {
            ArgumentCursor.requireNotDuplicate(!hasErasures, "ERASURES");
            hasErasures = true;
        } else if (words.takeKeyword("FILTERVERSION")) {
            ArgumentCursor.requireNotDuplicate(filterVersion == 0, "FILTERVERSION");
            filterVersion = words.takeNumber("number after FILTERVERSION");
            if (filterVersion < 1 || filterVersion > MAX_FILTER_VERSION) {
                throw ArgumentCursor.invalidArgument(
                        "FILTERVERSION must be 1 to " + MAX_FILTER_VERSION);
            }
        } else if (!filter.takeStreamPrefix() && !filter.takeNames()) {
            throw words.unexpectedArgumentError(
                    "AFTER, NAME, GROUP, ACK, REJECT, HOLD, LEAVE, FROM, STREAMPREFIX, NAMES,"
                            + " ERASURES, FILTERVERSION, MAXDELIVERIES, SINCE, COMPLETE,"
                            + " ALLOWEXPIRED, DRYRUN, COUNT, BLOCK, FIELDS or FORMAT");
        }
    }

    private static String takeName(ArgumentCursor words, String what) {
        String text = words.takeText(what);
        if (text.isEmpty()
                || text.getBytes(UTF_8).length > MAX_NAME_BYTES
                || text.chars().anyMatch(Character::isISOControl)) {
            throw ArgumentCursor.invalidArgument(
                    "the %s must be 1 to %d bytes without control characters"
                            .formatted(what, MAX_NAME_BYTES));
        }
        return text;
    }

    private <T> @Nullable T takeToken(
            ArgumentCursor words, String option, Function<byte[], T> decoder) {
        byte[] text = words.takeBytes("a token or an empty string after " + option);
        tokenText = TokenText.parse(new String(text, UTF_8));
        String position = tokenText.position();
        try {
            return position.isEmpty() ? null : decoder.apply(position.getBytes(UTF_8));
        } catch (IllegalArgumentException e) {
            throw ArgumentCursor.invalidArgument(
                    "the token after "
                            + option
                            + " "
                            + e.getMessage()
                            + ": pass the token of an earlier reply, or an empty string");
        }
    }

    private static Start takeStart(ArgumentCursor words) {
        if (words.takeKeyword("START")) {
            return START;
        }
        if (words.takeKeyword("LATEST")) {
            return new Start.Latest();
        }
        if (words.takeKeyword("TIME")) {
            return new Start.AtTime(words.takeTime("TIME"));
        }
        throw words.unexpectedArgumentError("START, LATEST or TIME after FROM");
    }

    /** Returns the token to resume from, or null if it is absent or empty. */
    @Nullable FeedToken token() {
        return token;
    }

    /** Returns the name under which a poller without a group is monitored, or null. */
    @Nullable String name() {
        return name;
    }

    /** Returns the group and the consumer, or null without GROUP. */
    @Nullable MemberKey member() {
        return member;
    }

    /** Returns the token to acknowledge, or null if it is absent or empty. */
    @Nullable GroupAckToken ack() {
        return ack;
    }

    List<Rejection> rejections() {
        return rejections;
    }

    StreamHoldRequest holds() {
        return new StreamHoldRequest(holds);
    }

    boolean releases() {
        return rejections.stream().anyMatch(Rejection::isRelease);
    }

    boolean onlyReleases() {
        return releases() && rejections.stream().allMatch(Rejection::isRelease);
    }

    boolean leaves() {
        return leaves;
    }

    /** Returns the policy for gaps, without the consumer's start. */
    GapPolicy gapPolicy() {
        return gaps.policy(/* isCompleteByDefault= */ false);
    }

    /**
     * Returns the start of a consumer without a group; empty without SINCE.
     *
     * @param firstMillis the start of a consumer that polls for the first time
     */
    OptionalLong startMillis(long firstMillis) {
        if (!gaps.isSinceFirst()) {
            return gaps.sinceMillis();
        }
        boolean isFirst = token == null && tokenText.startMillis() == 0;
        return OptionalLong.of(isFirst ? firstMillis : tokenText.startMillis());
    }

    /** Returns the events that the consumer can miss. */
    RequiredEvents requiredEvents(@Nullable ReadableStreams limits) {
        return RequiredEvents.of(prefixes(), filter.names(), /* key= */ null, limits);
    }

    boolean isDryRun() {
        return isDryRun;
    }

    /** Returns what a poll with GROUP asks of its group, if it has to join. */
    PollingMember.JoinRequest joinRequest() {
        return new PollingMember.JoinRequest(
                Objects.requireNonNull(member),
                asSubscription(),
                groupFilter(),
                filterOptions(),
                maxDeliveries == null ? 0 : maxDeliveries,
                ack,
                rejections,
                holds());
    }

    private SubscribePartitions asSubscription() {
        SubscriptionOptions options =
                new SubscriptionOptions(
                        /* caughtUp= */ false,
                        /* heartbeatMillis= */ 0,
                        filter.names(),
                        filter.prefixes(),
                        isJson,
                        /* pushKind= */ null);
        return new SubscribePartitions(new PartitionSet.All(), Map.of(), from(), count(), options);
    }

    StreamPrefixes prefixes() {
        return StreamPrefixes.ofUtf8(filter.prefixes());
    }

    GroupFilter groupFilter() {
        return AbstractGroupMember.filterOf(filter.names(), prefixes());
    }

    /** Returns where to start without a token. */
    Start from() {
        return from == null ? START : from;
    }

    boolean startsAtLatest() {
        return token == null && ack == null && from instanceof Start.Latest;
    }

    /** Returns the filter, which excludes the system streams that the prefix does not name. */
    EventFilter filter() {
        EventFilter selected = filter.filter();
        if (isDryRun) {
            selected = FeedFilters.none(filter.prefixes());
        } else {
            selected = selected.withQuery(gapPolicy().widen(selected.query()));
        }
        return FeedFilters.withoutSystemStreams(selected, filter.prefixes());
    }

    /** Adds the tombstones that ERASURES selects to a filter. */
    EventFilter withErasures(EventFilter events, CommandDispatcher client) {
        return hasErasures && !isDryRun
                ? FeedFilters.withErasures(
                        events, filter.prefixes(), client.permissions().userIfRestricted())
                : events;
    }

    /** Returns true for FROM LATEST with an explicitly empty AFTER. */
    boolean asksForLatestToken() {
        return hasAfter && startsAtLatest();
    }

    FilterOptions filterOptions() {
        return new FilterOptions(filterVersion, hasErasures);
    }

    /**
     * Returns the text of a token in a reply. Once a consumer has caught up, the earlier trims lie
     * behind its token, which therefore no longer needs the start.
     */
    String formatToken(String position, long startMillis, boolean isCaughtUp) {
        boolean keepsStart = gaps.isSinceFirst() && (isDryRun || !isCaughtUp);
        return new TokenText(position, filterVersion, keepsStart ? startMillis : 0).format();
    }

    int filterHash() {
        return FeedFilters.hashOf(filter.names(), prefixes(), hasErasures);
    }

    long count() {
        return count == 0 ? DEFAULT_COUNT : count;
    }

    boolean mayBlock() {
        return blockMillis != Poll.NO_WAIT;
    }

    long blockMillis() {
        return blockMillis;
    }

    EventReplyFormat fields() {
        return isJson ? EventReplyFormat.JSON : fields;
    }
}
