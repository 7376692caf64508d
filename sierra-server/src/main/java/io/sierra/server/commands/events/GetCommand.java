package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.EventJsonEncoder;
import io.sierra.server.commands.internal.FieldsArgument;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.internal.EventFields;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ReadAhead;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** {@code EGET <event_id> [FORMAT JSON]}: returns the event with this id. */
public final class GetCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        EventId id = EventId.of(words.takeUuid("event id"));
        boolean isJson =
                words.takeKeyword("FORMAT")
                        && FieldsArgument.takeFormat(words, EventFields.MAP).isJson();
        words.requireEnd();
        return new GetEvent(id, isJson);
    }

    record GetEvent(EventId eventId, boolean isJson) implements Read {
        @Override
        public boolean isCacheable() {
            return true;
        }

        @Override
        public @Nullable EventReader cachedIn(Node node, long watermark) {
            return node.reader().cached(eventId);
        }

        @Override
        public void announce(int partitionId, ReadAhead ahead) {
            ahead.get(eventId);
        }

        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            boolean isFound =
                    context.reader()
                            .get(
                                    eventId,
                                    context.hint(),
                                    event -> {
                                        if (isJson) {
                                            out.bulk(EventJsonEncoder.ofThread().event(event, out));
                                        } else {
                                            EventReplies.event(event, out);
                                        }
                                        return false;
                                    });
            if (!isFound) {
                out.nullValue();
            }
        }
    }
}
