package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventFormatOptionParser;
import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** {@code EGET <event_id> [FORMAT JSON]}: returns the event with this id. */
final class GetCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        EventId id = EventId.of(words.takeUuid("event id"));
        boolean isJson =
                words.takeKeyword("FORMAT")
                        && EventFormatOptionParser.takeFormat(words, EventReplyFormat.MAP).isJson();
        words.requireEnd();
        return new GetEvent(id, isJson);
    }

    record GetEvent(EventId eventId, boolean isJson) implements ClientReadRequest {
        @Override
        public boolean isCacheable() {
            return true;
        }

        @Override
        public @Nullable EventReader cacheReader(Node node, long watermark) {
            return node.reader().cachedReader(eventId);
        }

        @Override
        public void registerPrefetch(int partitionId, BatchReadPrefetcher ahead) {
            ahead.addEventLookup(eventId);
        }

        /** A client's event id need not name its partition, so an outage there must not matter. */
        @Override
        public int[] partitionsToAwait(Node node) {
            int named = node.partitioning().partitionNamedBy(eventId);
            return node.availability().knowsLeaderOf(named) ? new int[] {named} : new int[0];
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            int[] foundIn = new int[1];
            EventVisitor writer =
                    event -> {
                        foundIn[0] = event.partitionId();
                        if (isJson) {
                            out.writeBulkString(
                                    EventJsonEncoder.forCurrentThread().encodeEvent(event, out));
                        } else {
                            EventReplies.writeEvent(event, out);
                        }
                        return false;
                    };
            if (context.reader().get(eventId, context.hint(), writer)) {
                context.requireCurrent(foundIn[0]);
            } else {
                context.requireAllCurrent();
                out.writeNull();
            }
        }
    }
}
