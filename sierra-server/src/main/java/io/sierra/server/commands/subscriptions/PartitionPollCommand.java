package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;

/**
 * Reads events from partitions, optionally blocking until one arrives: {@code EPREAD [COUNT <n>]
 * [BLOCK <ms>] [NAMES <n> <event name> …] [CONTAINS <text>] [FIELDS <n> <field> …] [STREAMPREFIX
 * <prefix>] PARTITIONS <partition> … <sequence> …}.
 */
final class PartitionPollCommand implements ServerCommand {

    private final StartBeyondEndWarning ahead = new StartBeyondEndWarning();
    private final SystemRecordSkipper skipper = new SystemRecordSkipper();

    @Override
    public String transactionRejectionHint() {
        return "; use EPSCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(ArgumentCursor words, CommandDispatcher client) {
        PollArguments poll = new PollArguments(words);
        ReadPartitions command = poll.takePartitions();
        Request.Follow request =
                ClientPoll.request(
                        command,
                        poll.filter(),
                        poll.text(),
                        poll.fields(),
                        poll.namesPendingStreams() ? null : skipper,
                        client);
        return request.andThen(() -> ahead.check(command, client.node(), client.session().id()));
    }
}
