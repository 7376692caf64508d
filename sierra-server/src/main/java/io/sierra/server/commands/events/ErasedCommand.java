package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.cluster.NodeErasures;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** {@code EERASED [<stream_id>]}: reports for each node whether erased data may remain on disk. */
public final class ErasedCommand implements ServerCommand {
    private static final int FIELDS = 5;
    private static final int UNKNOWN = -1;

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
        User limits = client.access().limits();
        client.async()
                .beginBlocking(() -> {
                    List<NodeErasures> nodes = client.node().erasures(streamId);
                    OptionalInt snapshots =
                            streamId == null
                                    ? OptionalInt.empty()
                                    : OptionalInt.of(
                                            snapshotsRemain(
                                                    client.node(), streamId, limits, nodes));
                    return () -> write(nodes, snapshots, seesAll, client.reply());
                });
    }

    /** Returns 1 if the stream has readable snapshots, 0 if it has none, or {@link #UNKNOWN}. */
    private static int snapshotsRemain(
            Node node, StreamId stream, @Nullable User limits, List<NodeErasures> nodes) {
        boolean isHidden = limits != null && !limits.sees(stream) && !limits.mayAppendTo(stream);
        // Without any status, this node may not have caught up with the leaders.
        if (isHidden || nodes.stream().allMatch(each -> each.status() == null)) {
            return UNKNOWN;
        }
        try {
            return RemainingSnapshots.exist(node, stream) ? 1 : 0;
        } catch (IOException _) {
            return UNKNOWN; // the progress of compaction is still worth reporting
        }
    }

    private static void write(
            List<NodeErasures> nodes, OptionalInt snapshots, boolean seesAll, RespWriter out) {
        out.arrayHeader(nodes.size());
        for (NodeErasures node : nodes) {
            EraseStatus status = node.status();
            out.mapHeader(FIELDS + (snapshots.isPresent() ? 1 : 0));
            out.bulk("node");
            out.integer(node.node());
            out.bulk("waiting");
            number(status == null ? UNKNOWN : status.waiting(), out);
            out.bulk("segments_left");
            number(status == null ? UNKNOWN : status.segmentsLeft(), out);
            out.bulk("oldest");
            number(
                    status == null || status.oldestMillis() == 0 ? UNKNOWN : status.oldestMillis(),
                    out);
            String problem =
                    status == null
                            ? node.problem()
                            : (seesAll ? status : status.withoutNames()).problem();
            out.bulk("waits_for");
            out.bulk(problem == null ? "" : problem);
            if (snapshots.isPresent()) {
                out.bulk("snapshots_remain");
                number(snapshots.getAsInt(), out);
            }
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
