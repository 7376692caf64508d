package io.sierra.server.commands.follow;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/**
 * {@code EPREAD [COUNT <n>] [BLOCK <ms>] [NAMES <n> <event name> …] [CONTAINS <text>] [STREAMPREFIX
 * <prefix>] PARTITIONS <partition> … <sequence> …}.
 */
public final class PartitionPollCommand extends FollowCommand {
    @Override
    public String insteadInTransaction() {
        return "; use EPSCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(Words words, Client client) {
        PollArguments poll = new PollArguments(words);
        return ClientPoll.request(poll.takePartitions(), poll.filter(), poll.text(), client);
    }
}
