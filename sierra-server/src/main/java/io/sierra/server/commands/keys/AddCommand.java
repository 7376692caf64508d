package io.sierra.server.commands.keys;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.OrderedTime;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.server.access.Access;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.AppendReply;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * {@code XADD <stream_id> [NOMKSTREAM] [IDMP <producer> <id>] [MAXLEN|MINID [=|~] <threshold>
 * [LIMIT <n>]] <id> <field> <value> …}: appends an entry, which is an event.
 */
public final class AddCommand implements ServerCommand {
    private static final String TAKEN =
            "ERR The ID specified in XADD is equal or smaller than the target stream top item";

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        AddWords add = new AddWords(words);
        NewEvent event = add.takeEvent();
        if (words.options().strictVersioning() && add.id().version() == NewEntryId.ANY) {
            throw Words.invalidArgument(
                    "strict versioning mode rejects XADD without a version: give the id as"
                            + " 0-<version>");
        }
        return new Request.Append(
                new Command.Append(add.key(), event),
                new Reply(event, add.id(), add.mayBeginStream(), add.trimWish(), client));
    }

    /** Hides what goes to the users' stream, whose events may contain passwords. */
    @Override
    public int shownElements(Arguments request) {
        return request.count() > 1 && Access.isStreamOfUsers(request.bytes(1))
                ? 2
                : request.count();
    }

    /** The id of the entry, or what Redis says if it cannot have the one that was asked for. */
    private record Reply(
            NewEvent event,
            NewEntryId id,
            boolean mayBeginStream,
            @Nullable TrimWish trimWish,
            Client client)
            implements AppendReply {
        @Override
        public void write(Command.Write command, Appended appended, int leader, RespWriter out) {
            AppendedEvent stored = appended.events().getFirst();
            out.bulk(new EntryId(stored.timestampMillis(), stored.streamVersion()).toString());
            if (trimWish != null
                    && !asks(trimWish, command.partitionKey(), stored.streamVersion())) {
                client.commands().info().untrimmed().add(event.streamId());
            }
        }

        /** Asks for a trim of the entries up to this version; false if no rule allows it. */
        private boolean asks(TrimWish wish, PartitionKey key, long version) {
            StreamId streamId = event.streamId();
            Node node = client.node();
            return client.commands()
                    .retention()
                    .requestTrim(
                            streamId,
                            key,
                            () -> firstToKeep(wish, node, streamId, key, version + 1));
        }

        private static long firstToKeep(
                TrimWish wish, Node node, StreamId streamId, PartitionKey key, long nextVersion)
                throws IOException {
            EntryId minId = wish.minId();
            if (minId == null) {
                return nextVersion - wish.maxLength();
            }
            long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
            return Math.min(
                    nextVersion,
                    new EntryPosition(node.reader(), streamId, key, watermark).from(minId));
        }

        @Override
        public @Nullable String errorText(Failure failure) {
            if (failure.equals(OrderedTime.TOO_EARLY)) {
                return TAKEN;
            }
            CurrentVersion actual = unexpectedVersionIn(failure);
            if (actual == null) {
                return null;
            }
            if (isNil(failure)) {
                return "ERR no such key";
            }
            long next = actual.isEmpty() ? 0 : actual.streamVersion() + 1;
            return id.version() < next
                    ? TAKEN
                    : "ERR entry ids must be consecutive: the next id is *-" + next;
        }

        @Override
        public boolean isNil(Failure failure) {
            CurrentVersion actual = unexpectedVersionIn(failure);
            return !mayBeginStream && actual != null && actual.isEmpty();
        }

        /** Version that has refused this entry; null for other failures, as of a transaction. */
        private @Nullable CurrentVersion unexpectedVersionIn(Failure failure) {
            return failure
                                    instanceof
                                    Failure.WrongExpectedVersion(
                                            var stream,
                                            _,
                                            var expected,
                                            var actual)
                            && stream.equals(event.streamId())
                            && expected.equals(event.expectedVersion())
                    ? actual
                    : null;
        }
    }
}
