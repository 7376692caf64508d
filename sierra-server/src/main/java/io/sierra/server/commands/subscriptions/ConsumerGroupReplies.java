package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.groups.GroupAdmin;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.GroupSettings;
import io.sierra.consumers.groups.state.GroupSummary;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes the replies that list and describe partition-based consumer groups: those to {@code ESUBS
 * GROUPS}, {@code ESUBS GROUP} and {@code EGROUP INFO}.
 */
final class ConsumerGroupReplies {
    private static final ReplyKey GROUP = ReplyKey.of("group");
    private static final ReplyKey LAG = ReplyKey.of("lag");
    private static final ReplyKey MEMBERS = ReplyKey.of("members");
    private static final ReplyKey NAME = ReplyKey.of("name");
    private static final ReplyKey NODE = ReplyKey.of("node");
    private static final ReplyKey PARTITIONS = ReplyKey.of("partitions");
    private static final ReplyKey UNREADABLE = ReplyKey.of("unreadable");
    private static final ReplyKey HANG = ReplyKey.of("hang");
    private static final ReplyKey LAST_TIMEOUT = ReplyKey.of("last_timeout");
    private static final ReplyKey CLIENT = ReplyKey.of("client");
    private static final ReplyKey TIME = ReplyKey.of("time");
    private static final ReplyKey MAX_DELIVERIES = ReplyKey.of("max_deliveries");
    private static final ReplyKey SET_ASIDE = ReplyKey.of("set_aside");
    private static final ReplyKey PAUSES = ReplyKey.of("pauses");
    private static final ReplyKey FILTER = ReplyKey.of("filter");
    private static final ReplyKey BACKOFF = ReplyKey.of("backoff");

    private static final int DEFAULT_COUNT = 100;
    private static final int MAX_COUNT = 1_000;
    private static final Pattern CURSOR = Pattern.compile("(\\d{1,5})/(.+)", Pattern.DOTALL);

    private ConsumerGroupReplies() {}

    static void writeSettings(GroupSettings settings, RespWriter out) {
        out.writeMapHeader(4);
        out.writeField("filter_version", settings.filterVersion());
        out.writeField(MEMBERS, settings.liveMembers());
        out.writeField(MAX_DELIVERIES, settings.maxDeliveries());
        out.writeField(BACKOFF, settings.backoffMillis());
    }

    static void answerPage(ArgumentCursor words, CommandDispatcher client) {
        String name = GroupCommandSupport.takeGroup(words);
        String cursor = "";
        long count = DEFAULT_COUNT;
        while (!words.atEnd()) {
            if (words.takeKeyword("AFTER")) {
                cursor = words.takeText("cursor after AFTER");
            } else if (words.takeKeyword("COUNT")) {
                count = words.takeNumber("number after COUNT");
            } else {
                throw words.unexpectedArgumentError("the option AFTER or COUNT");
            }
        }
        if (count < 1 || count > MAX_COUNT) {
            throw ArgumentCursor.invalidArgument(
                    "COUNT must be 1 to %d, but got %d".formatted(MAX_COUNT, count));
        }
        Predicate<String> isVisible = visibilityOf(client.permissions().userIfRestricted());
        if (!isVisible.test(GroupManager.stateStreamOf(name).toString())) {
            throw new CommandRejectedException(
                    "NOPERM this command needs permission to read the stream "
                            + GroupManager.stateStreamOf(name));
        }
        GroupProblemReport.Cursor after = cursorOf(cursor);
        int size = (int) count;
        GroupCommandSupport.beginBlocking(
                client,
                () -> {
                    GroupProblemReport.Page page =
                            client.commands()
                                    .groups()
                                    .admin()
                                    .failedStreams(name, isVisible, after, size);
                    return () -> write(page, client.replyWriter());
                });
    }

    private static GroupProblemReport.Cursor cursorOf(String text) {
        Matcher cursor = CURSOR.matcher(text);
        if (cursor.matches()) {
            return new GroupProblemReport.Cursor(
                    Integer.parseInt(cursor.group(1)), cursor.group(2));
        }
        if (!text.isEmpty()) {
            throw ArgumentCursor.invalidArgument(
                    "the cursor after AFTER must be the field next of an earlier reply, or empty");
        }
        return new GroupProblemReport.Cursor(/* partitionId= */ 0, /* stream= */ "");
    }

    private static Predicate<String> visibilityOf(@Nullable User limits) {
        return stream -> limits == null || limits.mayRead(StreamId.of(stream));
    }

    private static void write(GroupProblemReport.Page page, RespWriter out) {
        out.writeMapHeader(2);
        out.writeKey(SET_ASIDE);
        out.writeArray(page.streams(), event -> write(event, out));
        out.writeBulkString("next");
        out.writeBulkStringOrNull(
                page.next() == null
                        ? null
                        : page.next().partitionId() + "/" + page.next().stream());
    }

    /** Lists the groups, with the failures of one stream, or for null of any stream. */
    static void answer(CommandDispatcher client, @Nullable String stream) {
        User limits = client.permissions().userIfRestricted();
        IncrementalArrayReply reply =
                new IncrementalArrayReply(
                        client, "list the groups with ESTREAMS PREFIX $group- instead");
        StalenessGuard guard = client.stalenessGuard();
        GroupCommandSupport.beginBlocking(
                client,
                () -> {
                    boolean isLagKnown =
                            ConfirmedPartitions.await(client.node(), guard).coversAll();
                    return find(
                            limits, stream, isLagKnown, client.commands().groups().admin(), reply);
                });
    }

    private static Runnable find(
            @Nullable User limits,
            @Nullable String stream,
            boolean isLagKnown,
            GroupAdmin all,
            IncrementalArrayReply reply)
            throws IOException {
        Predicate<String> isChosen = id -> stream == null || stream.equals(id);
        all.forEach(
                isChosen.and(visibilityOf(limits)),
                (group, report) -> {
                    if (limits == null
                            || limits.mayRead(GroupManager.stateStreamOf(group.name()))) {
                        reply.add(out -> write(group, report, isLagKnown, out));
                    }
                });
        return reply::send;
    }

    /** Lists the Java processors that a loss has moved back. */
    static void answerRewound(CommandDispatcher client) {
        Predicate<String> isVisible = visibilityOf(client.permissions().userIfRestricted());
        IncrementalArrayReply reply =
                new IncrementalArrayReply(client, "search the log for $processor- instead");
        GroupCommandSupport.beginBlockingAfterReadBarrier(
                client, () -> findRewound(isVisible, client.commands().groups().admin(), reply));
    }

    private static Runnable findRewound(
            Predicate<String> isVisible, GroupAdmin all, IncrementalArrayReply reply)
            throws IOException {
        for (var processor : all.rewoundProcessors().entrySet()) {
            String stream = processor.getKey().toString();
            if (isVisible.test(stream)) {
                reply.add(out -> {
                    out.writeMapHeader(2);
                    out.writeField(
                            "processor",
                            stream.substring(SystemStreamKind.PROCESSOR.id().length()));
                    write(processor.getValue(), out);
                });
            }
        }
        return reply::send;
    }

    /** Writes one group. Fields that report problems are omitted when empty. */
    private static void write(
            GroupSummary status, GroupProblemReport report, boolean isLagKnown, RespWriter out) {
        List<Integer> unreadable = status.group().unreadablePartitions();
        MemberTimeout timeout = status.group().lastTimeout();
        int maxDeliveries = status.group().maxDeliveries();
        List<GroupProblemReport.Failed> parked = report.parked();
        List<GroupProblemReport.Failed> pauses = report.pauses();
        GroupProblemReport.Rewind rewind =
                report.rewind() == null || report.rewind().rewound().isEmpty()
                        ? null
                        : report.rewind();
        int retrying = report.counts().retrying();
        out.writeMapHeader(
                5
                        + (retrying == 0 ? 0 : 1)
                        + (rewind == null ? 0 : 1)
                        + (pauses.isEmpty() ? 0 : 1)
                        + (unreadable.isEmpty() ? 0 : 1)
                        + (timeout == null ? 0 : 1)
                        + (maxDeliveries == 0 ? 0 : 1)
                        + (parked.isEmpty() ? 0 : 3));
        out.writeField(GROUP, status.name());
        out.writeKey(LAG);
        out.writeIntegerIf(isLagKnown, status.lag());
        out.writeKey(MEMBERS);
        out.writeArrayHeader(status.group().members().size());
        for (MemberState member : status.group().members()) {
            write(member, status.partitionCountOf(member), out);
        }
        if (!unreadable.isEmpty()) {
            out.writeKey(UNREADABLE);
            out.writeArray(unreadable, id -> out.writeInteger(id));
        }
        if (timeout != null) {
            out.writeKey(LAST_TIMEOUT);
            write(timeout.client(), timeout.atMillis(), out);
        }
        if (maxDeliveries > 0) {
            out.writeField(MAX_DELIVERIES, maxDeliveries);
        }
        if (!parked.isEmpty()) {
            out.writeKey(SET_ASIDE);
            out.writeArray(parked, event -> write(event, out));
        }
        if (!pauses.isEmpty()) {
            out.writeKey(PAUSES);
            out.writeArray(pauses, event -> write(event, out));
        }
        out.writeKey(FILTER);
        write(status.group().filter(), report, out);
        out.writeField(BACKOFF, report.backoffMillis());
        if (!parked.isEmpty()) {
            out.writeField("parked_streams", report.counts().parked());
            out.writeField("delayed_streams", report.counts().delayed());
        }
        if (rewind != null) {
            write(rewind, out);
        }
        if (retrying > 0) {
            out.writeField("retrying_streams", retrying);
        }
    }

    private static void write(GroupProblemReport.Rewind rewind, RespWriter out) {
        out.writeBulkString("rewound");
        out.writeArrayHeader(rewind.rewound().size());
        rewind.rewound()
                .forEach((id, next) -> {
                    out.writeMapHeader(3);
                    out.writeField("partition_id", id);
                    out.writeField("next", next);
                    out.writeField(TIME, rewind.millis());
                });
    }

    private static void write(GroupFilter filter, GroupProblemReport report, RespWriter out) {
        out.writeMapHeader(report.rolledBackFrom() == 0 ? 4 : 5);
        out.writeField("names", filter.names());
        List<String> prefixes =
                filter.streamPrefix().isEmpty() ? List.of() : filter.prefixes().each();
        out.writeField("stream_prefixes", prefixes);
        out.writeField("erasures", report.filter().hasErasures());
        out.writeField("version", report.filter().version());
        if (report.rolledBackFrom() != 0) {
            out.writeField("rolled_back_from", report.rolledBackFrom());
        }
    }

    /** Writes a failed event, without the fields that are unknown or do not apply. */
    private static void write(GroupProblemReport.Failed event, RespWriter out) {
        GroupProblemReport.Contents contents = event.contents();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        if (event.stream() != null) {
            fields.put("stream_id", event.stream());
            fields.put("stream_version", event.version());
        }
        fields.put("time", event.parkedMillis() == 0 ? null : event.parkedMillis());
        fields.put("member", event.member());
        fields.put("partition_id", event.partitionId());
        if (contents != null) {
            fields.put("partition_key", contents.partitionKey());
            fields.put("event_name", contents.name());
            fields.put("reason", contents.reason());
        }
        fields.put("cause", event.cause().name().toLowerCase(Locale.ROOT));
        fields.put("deliveries", event.deliveries() == 0 ? null : event.deliveries());
        fields.put(
                "next_attempt", event.nextAttemptMillis() == 0 ? null : event.nextAttemptMillis());
        fields.values().removeIf(Objects::isNull);
        out.writeMapHeader(fields.size());
        fields.forEach((key, value) -> {
            if (value instanceof Number number) {
                out.writeField(key, number.longValue());
            } else {
                out.writeField(key, String.valueOf(value));
            }
        });
    }

    private static void write(MemberState member, int partitions, RespWriter out) {
        MemberStall stall = member.stall();
        out.writeMapHeader(stall == null ? 3 : 4);
        out.writeField(NAME, member.name());
        out.writeField(NODE, member.node());
        out.writeField(PARTITIONS, partitions);
        if (stall != null) {
            out.writeKey(HANG);
            write(stall.client(), stall.sinceMillis(), out);
        }
    }

    private static void write(String client, long millis, RespWriter out) {
        out.writeMapHeader(2);
        out.writeField(CLIENT, client);
        out.writeField(TIME, millis);
    }
}
