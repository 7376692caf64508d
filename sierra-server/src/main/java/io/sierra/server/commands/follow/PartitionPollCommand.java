package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/**
 * {@code EPREAD [COUNT <n>] [BLOCK <ms>] [NAMES <n> <event name> …] [CONTAINS <text>] [FIELDS <n>
 * <field> …] [STREAMPREFIX <prefix>] PARTITIONS <partition> … <sequence> …}.
 */
public final class PartitionPollCommand extends FollowCommand {

    private final PositionAheadWarning ahead = new PositionAheadWarning();
    private final PendingRecordSkipper skipper = new PendingRecordSkipper();

    @Override
    public String insteadInTransaction() {
        return "; use EPSCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(Words words, Client client) {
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
        return then(request, () -> ahead.check(command, client.node(), client.session().id()));
    }
}
