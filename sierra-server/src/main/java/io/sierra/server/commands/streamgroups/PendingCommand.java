package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupStreamView;
import io.sierra.consumers.streamgroups.PendingEntriesList;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.UnackedEntry;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;

/**
 * {@code XPENDING <stream_id> <group> [[IDLE <min-ms>] <start> <end> <count> [<consumer>]]}: lists
 * the delivered but unacknowledged entries.
 */
final class PendingCommand extends AbstractStreamGroupCommand {
    /** The idle time that Redis reports for a nacked entry. */
    private static final long NACKED_IDLE_TIME = -1;

    private interface PendingReplyWriter {
        void write(CallBatch round, StreamGroup group, RespWriter out) throws IOException;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId stream = takeStream(words);
        String group = takeName(words, "group");
        PendingReplyWriter report = words.atEnd() ? PendingCommand::summary : takeRange(words);
        client.permissions().requireReadable(stream);
        return request(
                stream,
                client,
                reply ->
                        new SingleReplyCall(reply) {
                            @Override
                            public void reply(CallBatch round) throws IOException {
                                StreamGroup found = existing(round, group);
                                reply.send(out -> report.write(round, found, out));
                            }
                        });
    }

    private static void summary(CallBatch round, StreamGroup group, RespWriter out) {
        PendingEntriesList list = group.pending();
        out.writeArrayHeader(4);
        out.writeInteger(list.size());
        if (list.size() == 0) {
            out.writeNull();
            out.writeNull();
            out.writeNullArray();
            return;
        }
        out.writeBulkString(list.all().firstEntry().getValue().entry().id());
        out.writeBulkString(list.all().lastEntry().getValue().entry().id());
        List<String> owners =
                group.consumers().keySet().stream()
                        .filter(name -> !list.entriesOf(name).isEmpty())
                        .toList();
        owners.forEach(
                new ReplySizeLimit(
                                round.groups(), "list the pending entries with a range and a count")
                        ::addRow);
        out.writeArrayHeader(owners.size());
        for (String name : owners) {
            out.writeArrayHeader(2);
            out.writeBulkString(name);
            out.writeBulkString(Integer.toString(list.entriesOf(name).size()));
        }
    }

    private static PendingReplyWriter takeRange(ArgumentCursor words) {
        long minIdleMillis =
                words.remaining() >= 3 && words.takeKeyword("IDLE")
                        ? takeNumber(words, NO_INTEGER)
                        : 0;
        if (words.remaining() < 3 || words.remaining() > 4) {
            throw new CommandRejectedException(SYNTAX_ERROR);
        }
        PendingRangeBound start = PendingRangeBound.takeStart(words);
        PendingRangeBound end = PendingRangeBound.takeEnd(words);
        long count = Math.max(0, takeNumber(words, NO_INTEGER));
        String consumer = words.atEnd() ? null : takeName(words, "consumer");
        return (round, group, out) -> {
            GroupStreamView stream = round.groups().stream();
            PendingEntriesList list = group.pending();
            long first = start.first(stream, list);
            NavigableMap<Long, UnackedEntry> all =
                    consumer == null ? list.all() : list.entriesOf(consumer);
            List<UnackedEntry> shown =
                    all.subMap(first, Math.max(first, end.end(stream, list))).values().stream()
                            .filter(pending ->
                                    pending.isClaimable(round.nowMillis(), minIdleMillis))
                            .limit(count)
                            .toList();
            ReplySizeLimit limit = new ReplySizeLimit(round.groups(), "use a smaller count");
            shown.forEach(
                    pending -> limit.addRow(Objects.requireNonNullElse(pending.consumer(), "")));
            out.writeArray(shown, pending -> write(pending, round.nowMillis(), out));
        };
    }

    private static void write(UnackedEntry pending, long nowMillis, RespWriter out) {
        out.writeArrayHeader(4);
        out.writeBulkString(pending.entry().id());
        out.writeBulkString(Objects.requireNonNullElse(pending.consumer(), ""));
        out.writeInteger(
                pending.consumer() == null ? NACKED_IDLE_TIME : pending.idleMillis(nowMillis));
        out.writeInteger(pending.deliveries());
    }
}
