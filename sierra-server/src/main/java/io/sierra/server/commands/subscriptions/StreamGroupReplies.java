package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.consumers.streamgroups.StreamGroupLister.Shown;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;
import java.util.List;
import java.util.function.Predicate;

/** Implements {@code ESUBS WORKERS [n [stream]]}, which lists the XREADGROUP consumer groups. */
final class StreamGroupReplies {
    private static final int DEFAULT_IDS = 10;
    private static final int MAX_IDS = 10_000;

    private static final ReplyKey STREAM_ID = ReplyKey.of("stream_id");
    private static final ReplyKey GROUP = ReplyKey.of("group");
    private static final ReplyKey LAG = ReplyKey.of("lag");
    private static final ReplyKey PENDING = ReplyKey.of("pending");
    private static final ReplyKey CONSUMERS = ReplyKey.of("consumers");
    private static final ReplyKey SET_ASIDE = ReplyKey.of("set_aside");
    private static final ReplyKey SET_ASIDE_IDS = ReplyKey.of("set_aside_ids");

    private StreamGroupReplies() {}

    /** Starts the asynchronous reply to a request of 2 to 4 elements. */
    static void answer(Arguments request, CommandDispatcher client) {
        int maxIds = request.count() > 2 ? maxIds(request.text(2)) : DEFAULT_IDS;
        String streamFilter = request.count() > 3 ? request.text(3) : null;
        User limits = client.permissions().userIfRestricted();
        Predicate<StreamId> isVisible =
                stream ->
                        (streamFilter == null || stream.toString().equals(streamFilter))
                                && (limits == null || limits.mayRead(stream));
        StreamGroupLister overview =
                new StreamGroupLister(client.node(), client.commands().streamGroups());
        GroupCommandSupport.beginBlockingAfterReadBarrier(
                client,
                () -> {
                    List<Shown> groups = overview.listAll(isVisible, maxIds);
                    return () -> {
                        RespWriter out = client.replyWriter();
                        out.writeArray(groups, group -> write(group, out));
                    };
                });
    }

    private static int maxIds(String word) {
        if (!word.matches("\\d{1,5}") || Integer.parseInt(word) > MAX_IDS) {
            throw new CommandRejectedException(
                    "ERR the number of ids after WORKERS must be 0 to " + MAX_IDS);
        }
        return Integer.parseInt(word);
    }

    private static void write(Shown group, RespWriter out) {
        GroupStatus status = group.status();
        out.writeMapHeader(7);
        out.writeKey(STREAM_ID);
        out.writeBulkString(status.stream().utf8());
        out.writeField(GROUP, status.group());
        out.writeField(LAG, status.lag());
        out.writeField(PENDING, status.pending());
        out.writeField(CONSUMERS, status.consumers());
        out.writeField(SET_ASIDE, status.setAside());
        out.writeKey(SET_ASIDE_IDS);
        out.writeArray(group.setAside(), entry -> out.writeBulkString(entry.id()));
    }
}
