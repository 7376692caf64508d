package io.sierra.server.commands.follow;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.groups.AsideStream;
import io.sierra.server.groups.Group.Hang;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.Group.Timeout;
import io.sierra.server.groups.Groups;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the reply to {@code ESUBS GROUPS}. */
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
    private static final ReplyKey STREAM_ID = ReplyKey.of("stream_id");
    private static final ReplyKey STREAM_VERSION = ReplyKey.of("stream_version");

    private GroupReplies() {}

    /** Starts the listing, which may block, and replies when it is complete. */
    static void answer(Client client) {
        User limits = client.access().limits();
        ListReply reply =
                new ListReply(client, "list the groups with ESTREAMS PREFIX $group- instead");
        client.async().beginBlocking(() -> find(limits, client.commands().groups(), reply));
    }

    private static Runnable find(@Nullable User limits, Groups all, ListReply reply) {
        try {
            all.forEach(group -> {
                if (limits == null || limits.sees(Groups.streamOf(group.name()))) {
                    reply.add(out -> write(group, limits, out));
                }
            });
            return reply::send;
        } catch (IOException | RuntimeException e) {
            return () -> {
                throw GroupRequests.refusal(e);
            };
        }
    }

    /** Writes one group. Fields that report problems are omitted when empty. */
    private static void write(Groups.Status status, @Nullable User limits, RespWriter out) {
        List<Integer> unreadable = status.group().unreadable();
        Timeout timeout = status.group().lastTimeout();
        int maxDeliveries = status.group().maxDeliveries();
        List<AsideStream> parked =
                status.group().waiting().stream()
                        .filter(item -> limits == null || limits.sees(StreamId.of(item.id())))
                        .toList();
        out.mapHeader(
                3
                        + (unreadable.isEmpty() ? 0 : 1)
                        + (timeout == null ? 0 : 1)
                        + (maxDeliveries == 0 ? 0 : 1)
                        + (parked.isEmpty() ? 0 : 1));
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
            parked.forEach(stream -> write(stream, out));
        }
    }

    private static void write(AsideStream stream, RespWriter out) {
        out.mapHeader(3);
        out.key(STREAM_ID);
        out.bulk(stream.id());
        out.key(STREAM_VERSION);
        out.integer(stream.version());
        out.key(TIME);
        out.integer(stream.atMillis());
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
