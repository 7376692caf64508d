package io.sierra.server.commands.events;

import io.sierra.protocol.command.Command.AppendMany;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.util.List;

/**
 * {@code ECHECK <stream_id> <version|exists|empty> [PARTITION_KEY <uuid>]}: makes a transaction
 * conditional on the version of a stream without appending to the stream.
 */
public final class CheckCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        ExpectedVersion expected = takeExpected(words);
        PartitionKey key = words.takePartitionKeyOrDefault(streamId);
        words.requireEnd();
        if (!client.transaction().isOpen()) {
            throw new CommandRejectedException("ERR ECHECK without MULTI");
        }
        StreamCheck check = new StreamCheck(streamId, expected, /* eventsBefore= */ 0);
        return new Request.Append(new AppendMany(key, List.of(), List.of(check)));
    }

    private static ExpectedVersion takeExpected(ArgumentCursor words) {
        if (words.takeNumber()) {
            return ExpectedVersion.at(words.parsedNumber());
        }
        if (words.takeKeyword("EXISTS")) {
            return ExpectedVersion.exists();
        }
        if (words.takeKeyword("EMPTY")) {
            return ExpectedVersion.empty();
        }
        throw words.unexpectedArgumentError("version, exists or empty");
    }
}
