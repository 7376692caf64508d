package io.sierra.server.commands.follow;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.Group;
import io.sierra.server.groups.Group.Hang;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.Group.Timeout;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.internal.GroupReport;
import io.sierra.server.groups.internal.GroupSettings;
import io.sierra.server.groups.internal.GroupSummary;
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

/** Writes the replies to {@code ESUBS GROUPS}, {@code ESUBS GROUP} and {@code EGROUP INFO}. */
final class GroupReplies {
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

    private GroupReplies() {}

    static void writeSettings(GroupSettings settings, RespWriter out) {
        out.mapHeader(4);
        out.bulk("filter_version");
        out.integer(settings.filterVersion());
        out.key(MEMBERS);
        out.integer(settings.liveMembers());
        out.key(MAX_DELIVERIES);
        out.integer(settings.maxDeliveries());
        out.key(BACKOFF);
        out.integer(settings.backoffMillis());
    }

    /** Replies with a page of one group's parked and delayed streams. */
    static void answerPage(Words words, Client client) {
        String name = GroupRequests.takeGroup(words);
        String cursor = "";
        long count = DEFAULT_COUNT;
        while (!words.atEnd()) {
            if (words.takeKeyword("AFTER")) {
                cursor = words.takeText("cursor after AFTER");
            } else if (words.takeKeyword("COUNT")) {
                count = words.takeNumber("number after COUNT");
            } else {
                throw words.unexpected("the option AFTER or COUNT");
            }
        }
        if (count < 1 || count > MAX_COUNT) {
            throw Words.invalidArgument(
                    "COUNT must be 1 to %d, but got %d".formatted(MAX_COUNT, count));
        }
        Predicate<String> isVisible = visibilityOf(client.access().limits());
        if (!isVisible.test(Groups.streamOf(name).toString())) {
            throw new RefusedException(
                    "NOPERM this command needs permission to read the stream "
                            + Groups.streamOf(name));
        }
        GroupReport.Cursor after = cursorOf(cursor);
        int size = (int) count;
        client.async()
                .beginBlocking(() -> {
                    try {
                        GroupReport.Page page =
                                client.commands()
                                        .groups()
                                        .failedStreams(name, isVisible, after, size);
                        return () -> write(page, client.connection().reply());
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            throw GroupRequests.refusal(e);
                        };
                    }
                });
    }

    private static GroupReport.Cursor cursorOf(String text) {
        Matcher cursor = CURSOR.matcher(text);
        if (cursor.matches()) {
            return new GroupReport.Cursor(Integer.parseInt(cursor.group(1)), cursor.group(2));
        }
        if (!text.isEmpty()) {
            throw Words.invalidArgument(
                    "the cursor after AFTER must be the field next of an earlier reply, or empty");
        }
        return new GroupReport.Cursor(/* partitionId= */ 0, /* stream= */ "");
    }

    private static Predicate<String> visibilityOf(@Nullable User limits) {
        return stream -> limits == null || limits.sees(StreamId.of(stream));
    }

    private static void write(GroupReport.Page page, RespWriter out) {
        out.mapHeader(2);
        out.key(SET_ASIDE);
        out.arrayHeader(page.streams().size());
        page.streams().forEach(event -> write(event, out));
        out.bulk("next");
        if (page.next() == null) {
            out.nullValue();
        } else {
            out.bulk(page.next().partitionId() + "/" + page.next().stream());
        }
    }

    /** Lists the groups, with the failures of one stream, or for null of any stream. */
    static void answer(Client client, @Nullable String stream) {
        User limits = client.access().limits();
        ListReply reply =
                new ListReply(client, "list the groups with ESTREAMS PREFIX $group- instead");
        client.async().beginBlocking(() -> find(limits, stream, client.commands().groups(), reply));
    }

    private static Runnable find(
            @Nullable User limits, @Nullable String stream, Groups all, ListReply reply) {
        try {
            Predicate<String> isChosen = id -> stream == null || stream.equals(id);
            all.forEachWithReport(
                    isChosen.and(visibilityOf(limits)),
                    (group, report) -> {
                        if (limits == null || limits.sees(Groups.streamOf(group.name()))) {
                            reply.add(out -> write(group, report, out));
                        }
                    });
            return reply::send;
        } catch (IOException | RuntimeException e) {
            return () -> {
                throw GroupRequests.refusal(e);
            };
        }
    }

    /** Lists the Java processors that a loss has moved back. */
    static void answerRewound(Client client) {
        Predicate<String> isVisible = visibilityOf(client.access().limits());
        ListReply reply = new ListReply(client, "search the log for $processor- instead");
        client.async()
                .beginBlocking(() -> findRewound(isVisible, client.commands().groups(), reply));
    }

    private static Runnable findRewound(Predicate<String> isVisible, Groups all, ListReply reply) {
        try {
            for (var processor : all.rewoundProcessors().entrySet()) {
                String stream = processor.getKey().toString();
                if (isVisible.test(stream)) {
                    reply.add(out -> {
                        out.mapHeader(2);
                        out.bulk("processor");
                        out.bulk(stream.substring(SystemStreamKind.PROCESSOR.id().length()));
                        write(processor.getValue(), out);
                    });
                }
            }
            return reply::send;
        } catch (IOException | RuntimeException e) {
            return () -> {
                throw GroupRequests.refusal(e);
            };
        }
    }

    /** Writes one group. Fields that report problems are omitted when empty. */
    private static void write(GroupSummary status, GroupReport report, RespWriter out) {
        List<Integer> unreadable = status.group().unreadable();
        Timeout timeout = status.group().lastTimeout();
        int maxDeliveries = status.group().maxDeliveries();
        List<GroupReport.Failed> parked = report.parked();
        List<GroupReport.Failed> pauses = report.pauses();
        GroupReport.Rewind rewind =
                report.rewind() == null || report.rewind().rewound().isEmpty()
                        ? null
                        : report.rewind();
        int retrying = report.counts().retrying();
        out.mapHeader(
                5
                        + (retrying == 0 ? 0 : 1)
                        + (rewind == null ? 0 : 1)
                        + (pauses.isEmpty() ? 0 : 1)
                        + (unreadable.isEmpty() ? 0 : 1)
                        + (timeout == null ? 0 : 1)
                        + (maxDeliveries == 0 ? 0 : 1)
                        + (parked.isEmpty() ? 0 : 3));
        out.key(GROUP);
        out.bulk(status.name());
        out.key(LAG);
        out.integer(status.lag());
        out.key(MEMBERS);
        out.arrayHeader(status.group().members().size());
        for (Member member : status.group().members()) {
            write(member, status.countOf(member), out);
        }
        if (!unreadable.isEmpty()) {
            out.key(UNREADABLE);
            out.arrayHeader(unreadable.size());
            unreadable.forEach(out::integer);
        }
        if (timeout != null) {
            out.key(LAST_TIMEOUT);
            write(timeout.client(), timeout.atMillis(), out);
        }
        if (maxDeliveries > 0) {
            out.key(MAX_DELIVERIES);
            out.integer(maxDeliveries);
        }
        if (!parked.isEmpty()) {
            out.key(SET_ASIDE);
            out.arrayHeader(parked.size());
            parked.forEach(event -> write(event, out));
        }
        if (!pauses.isEmpty()) {
            out.key(PAUSES);
            out.arrayHeader(pauses.size());
            pauses.forEach(event -> write(event, out));
        }
        out.key(FILTER);
        write(status.group().filter(), report, out);
        out.key(BACKOFF);
        out.integer(report.backoffMillis());
        if (!parked.isEmpty()) {
            out.bulk("parked_streams");
            out.integer(report.counts().parked());
            out.bulk("delayed_streams");
            out.integer(report.counts().delayed());
        }
        if (rewind != null) {
            write(rewind, out);
        }
        if (retrying > 0) {
            out.bulk("retrying_streams");
            out.integer(retrying);
        }
    }

    private static void write(GroupReport.Rewind rewind, RespWriter out) {
        out.bulk("rewound");
        out.arrayHeader(rewind.rewound().size());
        rewind.rewound()
                .forEach((id, next) -> {
                    out.mapHeader(3);
                    out.bulk("partition_id");
                    out.integer(id);
                    out.bulk("next");
                    out.integer(next);
                    out.key(TIME);
                    out.integer(rewind.millis());
                });
    }

    private static void write(Group.Filter filter, GroupReport report, RespWriter out) {
        out.mapHeader(report.rolledBackFrom() == 0 ? 4 : 5);
        out.bulk("names");
        out.arrayHeader(filter.names().size());
        filter.names().forEach(out::bulk);
        List<String> prefixes =
                filter.streamPrefix().isEmpty() ? List.of() : filter.prefixes().each();
        out.bulk("stream_prefixes");
        out.arrayHeader(prefixes.size());
        prefixes.forEach(out::bulk);
        out.bulk("erasures");
        out.bool(report.filter().hasErasures());
        out.bulk("version");
        out.integer(report.filter().version());
        if (report.rolledBackFrom() != 0) {
            out.bulk("rolled_back_from");
            out.integer(report.rolledBackFrom());
        }
    }

    /** Writes a failed event, without the fields that are unknown or do not apply. */
    private static void write(GroupReport.Failed event, RespWriter out) {
        GroupReport.Contents contents = event.contents();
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
        out.mapHeader(fields.size());
        fields.forEach((key, value) -> {
            out.bulk(key);
            if (value instanceof Number number) {
                out.integer(number.longValue());
            } else {
                out.bulk(String.valueOf(value));
            }
        });
    }

    private static void write(Member member, int partitions, RespWriter out) {
        Hang hang = member.hang();
        out.mapHeader(hang == null ? 3 : 4);
        out.key(NAME);
        out.bulk(member.name());
        out.key(NODE);
        out.integer(member.node());
        out.key(PARTITIONS);
        out.integer(partitions);
        if (hang != null) {
            out.key(HANG);
            write(hang.client(), hang.sinceMillis(), out);
        }
    }

    private static void write(String client, long millis, RespWriter out) {
        out.mapHeader(2);
        out.key(CLIENT);
        out.bulk(client);
        out.key(TIME);
        out.integer(millis);
    }
}
