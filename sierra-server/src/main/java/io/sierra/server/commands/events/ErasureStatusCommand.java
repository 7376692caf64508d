package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.LatestEnd;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.read.ReceiptFinder;
import io.sierra.storage.read.StreamErasure;
import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * {@code EERASED [<stream_id>]}: reports for each node whether the contents of erased events may
 * still be on disk.
 */
final class ErasureStatusCommand implements ServerCommand.NonTransactional {
    private static final int FIELDS = 5;
    private static final int UNKNOWN = -1;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.atEnd() ? null : words.takeStreamId("stream id");
        words.requireEnd();
        return new Request.Now(() -> begin(streamId, client));
    }

    private static void begin(@Nullable StreamId streamId, CommandDispatcher client) {
        User limits = client.permissions().userIfRestricted();
        if (streamId != null && limits != null && !limits.mayAppendTo(streamId)) {
            client.permissions().requireReadable(streamId);
        }
        if (client.node().availability().fencingReason() != null) {
            throw new CommandRejectedException(
                    new Failure.NoLeader(0)); // the reply names the fence
        }
        boolean seesAll = client.permissions().mayReadAllStreams();
        client.asyncCommand()
                .beginBlocking(() -> {
                    List<NodeErasureStatus> nodes =
                            client.node().storeStatus().eraseStatusByNode(streamId);
                    String doubt =
                            streamId == null
                                            || nodes.stream()
                                                    .noneMatch(ErasureStatusCommand::isComplete)
                                    ? null
                                    : problemWithReceipts(client.node(), streamId);
                    OptionalInt snapshots =
                            streamId == null
                                    ? OptionalInt.empty()
                                    : OptionalInt.of(
                                            snapshotsRemain(client.node(), streamId, nodes));
                    return () ->
                            write(
                                    withDoubt(nodes, doubt),
                                    snapshots,
                                    seesAll,
                                    client.replyWriter());
                });
    }

    private static boolean isComplete(NodeErasureStatus node) {
        return node.status() != null && node.status().waiting() == 0;
    }

    /** Returns why receipts of the stream's erased events may remain, or null if none does. */
    private static @Nullable String problemWithReceipts(Node node, StreamId stream) {
        PartitionKey key = node.keyRule().keyOf(stream);
        StreamErasure all = new StreamErasure(stream, key, /* firstVersion= */ 0, Long.MAX_VALUE);
        try {
            ReceiptFinder finder =
                    new ReceiptFinder(
                            node.reader(),
                            node.partitioning().partitionOf(key),
                            all,
                            LatestEnd.awaitWatermark(node, key));
            return finder.hasReceiptOfErasedEvent()
                    ? "receipts of erased events remain: repeat the erasure, with a new EVENT_ID or"
                            + " without one"
                    : null;
        } catch (IOException e) {
            return "the receipts of the stream cannot be checked: " + e.getMessage();
        }
    }

    /** Reports the completed nodes as unknown, so that no client takes the erasure as complete. */
    private static List<NodeErasureStatus> withDoubt(
            List<NodeErasureStatus> nodes, @Nullable String doubt) {
        return nodes.stream()
                .map(each ->
                        doubt != null && isComplete(each)
                                ? new NodeErasureStatus(each.node(), /* status= */ null, doubt)
                                : each)
                .toList();
    }

    /** Returns 1 if the stream has readable snapshots, 0 if it has none, or {@link #UNKNOWN}. */
    private static int snapshotsRemain(Node node, StreamId stream, List<NodeErasureStatus> nodes) {
        // Without any status, this node may not have caught up with the leaders.
        if (nodes.stream().allMatch(each -> each.status() == null)) {
            return UNKNOWN;
        }
        try {
            return UnerasedSnapshotCheck.exist(node, stream) ? 1 : 0;
        } catch (IOException _) {
            return UNKNOWN; // the progress of compaction is still worth reporting
        }
    }

    private static void write(
            List<NodeErasureStatus> nodes, OptionalInt snapshots, boolean seesAll, RespWriter out) {
        out.writeArrayHeader(nodes.size());
        for (NodeErasureStatus node : nodes) {
            EraseStatus status = node.status();
            out.writeMapHeader(FIELDS + (snapshots.isPresent() ? 1 : 0));
            out.writeField("node", node.node());
            out.writeFieldOrNull("waiting", status == null ? UNKNOWN : status.waiting());
            out.writeFieldOrNull("segments_left", status == null ? UNKNOWN : status.segmentsLeft());
            out.writeFieldOrNull(
                    "oldest",
                    status == null || status.oldestMillis() == 0 ? UNKNOWN : status.oldestMillis());
            String problem =
                    status == null
                            ? node.problem()
                            : (seesAll ? status : status.withoutStreamNames()).problem();
            out.writeField("waits_for", problem == null ? "" : problem);
            if (snapshots.isPresent()) {
                out.writeFieldOrNull("snapshots_remain", snapshots.getAsInt());
            }
        }
    }
}
