package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/**
 * {@code ESUB <stream_id> [PARTITION_KEY <uuid>] [<stream_id> [PARTITION_KEY <uuid>] …] [FROM
 * LATEST | FROM <version> | FROM TIME <time> | FROM MAP <stream_id>=<version> …] [WINDOW <n>] [WITH
 * <option> …]}, and {@code EPSUB <*|partition|partition,…|first-last> [FROM LATEST | FROM
 * <sequence> | FROM TIME <time> | FROM MAP <partition_id>=<sequence> … [DEFAULT <sequence>]]
 * [WINDOW <n>] [WITH <option> …]}.
 */
public final class SubscribeCommand extends FollowCommand {

    private final PositionAheadWarning ahead = new PositionAheadWarning();

    @Override
    public Request.Follow parse(Words words, Client client) {
        SubscribeArguments subscribe = new SubscribeArguments(words);
        Subscribe command =
                words.command().equals("esub")
                        ? subscribe.takeStreams()
                        : subscribe.takePartitions();
        String group = subscribe.group();
        if (group == null) {
            Request.Follow request = ClientSubscriptions.request(command, client);
            return command instanceof SubscribePartitions partitions
                    ? then(
                            request,
                            () -> ahead.check(partitions, client.node(), client.session().id()))
                    : request;
        }
        if (command instanceof SubscribePartitions all
                && all.partitions() instanceof PartitionSet.All) {
            if (all.window() > ConsumerGroupMemberFeed.MAX_WINDOW) {
                throw Words.invalidArgument(
                        "WINDOW of a consumer group member must be at most "
                                + ConsumerGroupMemberFeed.MAX_WINDOW);
            }
            return ClientSubscriptions.request(group, all, client);
        }
        throw Words.invalidArgument("a consumer group always reads all partitions: use EPSUB *");
    }
}
