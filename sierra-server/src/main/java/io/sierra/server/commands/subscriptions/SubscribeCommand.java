package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;

/**
 * Subscribes a client to the events of streams or partitions: {@code ESUB <stream_id>
 * [PARTITION_KEY <uuid>] [<stream_id> [PARTITION_KEY <uuid>] …] [FROM LATEST | FROM <version> |
 * FROM TIME <time> | FROM MAP <stream_id>=<version> …] [WINDOW <n>] [WITH <option> …]}, and {@code
 * EPSUB <*|partition|partition,…|first-last> [FROM LATEST | FROM <sequence> | FROM TIME <time> |
 * FROM MAP <partition_id>=<sequence> … [DEFAULT <sequence>]] [WINDOW <n>] [WITH <option> …]}.
 */
final class SubscribeCommand implements ServerCommand.NonTransactional {

    private final StartBeyondEndWarning ahead = new StartBeyondEndWarning();

    @Override
    public Request.Follow parse(ArgumentCursor words, CommandDispatcher client) {
        SubscribeArguments subscribe = new SubscribeArguments(words);
        Subscribe command =
                words.command().equals("esub")
                        ? subscribe.takeStreams()
                        : subscribe.takePartitions();
        String group = subscribe.group();
        if (group == null) {
            Request.Follow request =
                    ClientSubscriptionManager.request(command, subscribe.gapOptions(), client);
            return command instanceof SubscribePartitions partitions
                    ? request.andThen(
                            () -> ahead.check(partitions, client.node(), client.session().id()))
                    : request;
        }
        if (command instanceof SubscribePartitions all
                && all.partitions() instanceof PartitionSet.All) {
            if (all.window() > ConsumerGroupMemberFeed.MAX_WINDOW) {
                throw ArgumentCursor.invalidArgument(
                        "WINDOW of a consumer group member must be at most "
                                + ConsumerGroupMemberFeed.MAX_WINDOW);
            }
            return ClientSubscriptionManager.request(group, all, subscribe.gapOptions(), client);
        }
        throw ArgumentCursor.invalidArgument(
                "a consumer group always reads all partitions: use EPSUB *");
    }
}
