package io.sierra.server.commands.streams;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.AppendReplyFormat;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.bucket.XaddIdFailures;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * {@code XADD <stream_id> [NOMKSTREAM] [IDMP <producer> <id>] [MAXLEN|MINID [=|~] <threshold>
 * [LIMIT <n>]] <id> <field> <value> …}: appends an entry, stored as an event.
 */
final class AddCommand implements ServerCommand {
    private static final String ID_TOO_SMALL =
            "ERR The ID specified in XADD is equal or smaller than the target stream top item";

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        XaddArguments add = new XaddArguments(words);
        NewEvent event = add.takeEvent(bytes -> reserve(bytes, client.connection()));
        if (words.options().strictVersioning() && add.id().version() == RequestedEntryId.ANY) {
            throw ArgumentCursor.invalidArgument(
                    "strict versioning mode rejects XADD without a version: give the id as"
                            + " 0-<version>");
        }
        Node node = client.node();
        long repeatsBelow =
                event.id() == null || add.hasIdmp()
                        ? 0
                        : node.reader().watermark(node.partitioning().partitionOf(add.key()));
        return new Request.Append(
                new Command.Append(add.key(), event),
                new AddReply(
                        event,
                        add.id(),
                        add.mayCreateStream(),
                        add.trimArguments(),
                        repeatsBelow,
                        client));
    }

    private static void reserve(long payloadBytes, ClientConnection connection) {
        Failure noMemory =
                connection.reserveMemory(
                        payloadBytes, connection.lastRequestBytes() + payloadBytes);
        CommandRejectedException.throwIfPresent(noMemory);
    }

    /**
     * Replies with the entry's id, or with Redis's error if the requested id is not available.
     *
     * @param repeatsBelow a result below this partition sequence is an earlier event with the same
     *     {@code event_id} field
     */
    private record AddReply(
            NewEvent event,
            RequestedEntryId id,
            boolean mayCreateStream,
            @Nullable TrimArguments trimArguments,
            long repeatsBelow,
            CommandDispatcher client)
            implements AppendReplyFormat {
        @Override
        public void write(Command.Write command, Appended appended, int leader, RespWriter out) {
            AppendedEvent stored = appended.events().getFirst();
            out.writeBulkString(
                    new EntryId(stored.timestampMillis(), stored.streamVersion()).toString());
            if (appended.firstPartitionSequence() < repeatsBelow) {
                client.commands()
                        .streamGroups()
                        .onDuplicateXadd(
                                event.streamId(),
                                new TrackedEntry(stored.timestampMillis(), stored.streamVersion()));
            }
            if (trimArguments != null
                    && !tryRequestTrim(
                            trimArguments, command.partitionKey(), stored.streamVersion())) {
                client.commands()
                        .infoReplyBuilder()
                        .ignoredTrimOptionCounter()
                        .add(event.streamId());
            }
        }

        /** Asks for a background trim after this version; returns false if no policy allows it. */
        private boolean tryRequestTrim(TrimArguments trim, PartitionKey key, long version) {
            StreamId streamId = event.streamId();
            Node node = client.node();
            return client.commands()
                    .retention()
                    .requestTrim(
                            streamId,
                            key,
                            () -> firstToKeep(trim, node, streamId, key, version + 1));
        }

        private static long firstToKeep(
                TrimArguments trim,
                Node node,
                StreamId streamId,
                PartitionKey key,
                long nextVersion)
                throws IOException {
            EntryId minId = trim.minId();
            if (minId == null) {
                return nextVersion - trim.maxLength();
            }
            long watermark = node.reader().watermark(node.partitioning().partitionOf(key));
            return Math.min(
                    nextVersion,
                    new EntryIdResolver(node.reader(), streamId, key, watermark)
                            .firstVersionAtOrAfter(minId));
        }

        @Override
        public @Nullable String errorText(Failure failure) {
            if (failure.equals(MonotonicTimestamp.TOO_EARLY)) {
                return ID_TOO_SMALL;
            }
            if (id.hasTime() && failure.equals(notNextVersion())) {
                return "ERR " + notNextVersion().problem();
            }
            CurrentVersion actual = unexpectedVersionIn(failure);
            if (actual == null) {
                return null;
            }
            if (repliesWithNil(failure)) {
                return "ERR no such key";
            }
            long next = actual.isEmpty() ? 0 : actual.streamVersion() + 1;
            if (id.version() < next) {
                return ID_TOO_SMALL;
            }
            return id.hasTime()
                    ? "ERR " + notNextVersion().problem()
                    : "ERR entry ids must be consecutive: the next id is *-" + next;
        }

        private Failure.InvalidArgument notNextVersion() {
            return XaddIdFailures.versionMismatchError(
                    MonotonicTimestamp.plain(id.time()), id.version());
        }

        @Override
        public boolean repliesWithNil(Failure failure) {
            CurrentVersion actual = unexpectedVersionIn(failure);
            return !mayCreateStream && actual != null && actual.isEmpty();
        }

        /**
         * Returns the stream's actual version if this entry caused a version conflict; null for any
         * other failure, such as another event's conflict in the same transaction.
         */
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
