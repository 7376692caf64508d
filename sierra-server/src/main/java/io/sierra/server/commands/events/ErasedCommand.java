package io.sierra.server.commands.events;

import io.sierra.cluster.NodeErasures;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.bucket.EraseStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code EERASED [<stream_id>]}: reports for each node whether erased data may remain on disk. */
public final class ErasedCommand implements ServerCommand {
    private static final int FIELDS = 5;

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.atEnd() ? null : words.takeStreamId("stream id");
        words.requireEnd();
        return new Request.Now(() -> begin(streamId, client));
    }

    private static void begin(@Nullable StreamId streamId, Client client) {
        if (client.node().fence() != null) {
            throw new RefusedException(new Failure.NoLeader(0)); // the reply names the fence
        }
        boolean seesAll = client.access().seesEveryStream();
        client.async()
                .beginBlocking(() -> {
                    List<NodeErasures> nodes = client.node().erasures(streamId);
                    return () -> write(nodes, seesAll, client.reply());
                });
    }

    private static void write(List<NodeErasures> nodes, boolean seesAll, RespWriter out) {
        out.arrayHeader(nodes.size());
        for (NodeErasures node : nodes) {
            EraseStatus status = node.status();
            out.mapHeader(FIELDS);
            out.bulk("node");
            out.integer(node.node());
            out.bulk("waiting");
            number(status == null ? -1 : status.waiting(), out);
            out.bulk("segments_left");
            number(status == null ? -1 : status.segmentsLeft(), out);
            out.bulk("oldest");
            number(status == null || status.oldestMillis() == 0 ? -1 : status.oldestMillis(), out);
            String problem =
                    status == null
                            ? node.problem()
                            : (seesAll ? status : status.withoutNames()).problem();
            out.bulk("waits_for");
            out.bulk(problem == null ? "" : problem);
        }
    }

    /** Writes a number, or null if the number is negative (unknown). */
    private static void number(long number, RespWriter out) {
        if (number < 0) {
            out.nullValue();
        } else {
            out.integer(number);
        }
    }
}
