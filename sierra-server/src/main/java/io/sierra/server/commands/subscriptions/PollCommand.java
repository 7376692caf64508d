package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;

/**
 * {@code EREAD [COUNT <n>] [BLOCK <ms>] [NAMES <n> <event name> …] [CONTAINS <text>] [FIELDS <n>
 * <field> …] [PARTITION_KEY <uuid>] STREAMS <stream_id> … <version> …}: reads events, optionally
 * blocking until one arrives.
 */
final class PollCommand implements ServerCommand {
    @Override
    public String transactionRejectionHint() {
        return "; use ESCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(ArgumentCursor words, CommandDispatcher client) {
        PollArguments poll = new PollArguments(words);
        return ClientPoll.request(
                poll.takeStreams(),
                poll.filter(),
                poll.text(),
                poll.fields(),
                /* skipper= */ null,
                client);
    }
}
