package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.consumers.streamgroups.StreamGroupLister.Shown;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RefusedException;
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
        User limits = client.access().limits();
        Predicate<StreamId> isVisible =
                stream ->
                        (streamFilter == null || stream.toString().equals(streamFilter))
                                && (limits == null || limits.sees(stream));
        StreamGroupLister overview =
                new StreamGroupLister(client.node(), client.commands().streamGroups());
        GroupCommandSupport.beginListing(
                client,
                () -> {
                    List<Shown> groups = overview.all(isVisible, maxIds);
                    return () -> {
                        RespWriter out = client.reply();
                        out.arrayHeader(groups.size());
                        groups.forEach(group -> write(group, out));
                    };
                });
    }

    private static int maxIds(String word) {
        if (!word.matches("\\d{1,5}") || Integer.parseInt(word) > MAX_IDS) {
            throw new RefusedException(
                    "ERR the number of ids after WORKERS must be 0 to " + MAX_IDS);
        }
        return Integer.parseInt(word);
    }

    private static void write(Shown group, RespWriter out) {
        GroupStatus status = group.status();
        out.mapHeader(7);
        out.key(STREAM_ID);
        out.bulk(status.stream().utf8());
        out.key(GROUP);
        out.bulk(status.group());
        out.key(LAG);
        out.integer(status.lag());
        out.key(PENDING);
        out.integer(status.pending());
        out.key(CONSUMERS);
        out.integer(status.consumers());
        out.key(SET_ASIDE);
        out.integer(status.setAside());
        out.key(SET_ASIDE_IDS);
        out.arrayHeader(group.setAside().size());
        group.setAside().forEach(entry -> out.bulk(entry.id()));
    }
}
