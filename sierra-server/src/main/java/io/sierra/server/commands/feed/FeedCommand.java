package io.sierra.server.commands.feed;

import io.sierra.cluster.internal.PollControl;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.follow.ClientPoll;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.List;
import java.util.stream.IntStream;

/**
 * {@code EFEED [[AFTER <token>] [NAME <name>] | GROUP <group> <consumer> [ACK <token> [REJECT
 * <partition_id> <sequence> <reason> [DELAY <ms> | PARK | RELEASE]] …] [HOLD <partition_id>
 * <stream_id>] … [LEAVE] [MAXDELIVERIES <n>]] [FROM START | FROM LATEST | FROM TIME <time>]
 * [STREAMPREFIX <prefix>] [NAMES <n> <name> …] [COUNT <n>] [BLOCK <ms>] [ERASURES] [FILTERVERSION
 * <n>] [FORMAT JSON]}.
 */
public final class FeedCommand implements ServerCommand {
    @Override
    public String insteadInTransaction() {
        return "; use EPSCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(Words words, Client client) {
        FeedArguments arguments = new FeedArguments(words);
        int partitionCount = client.node().partitioning().partitionCount();
        return new Request.Follow(
                List.of(),
                () -> IntStream.range(0, arguments.startsAtLatest() ? partitionCount : 0),
                () -> begin(arguments, client));
    }

    @Internal
    @Override
    public int shownElements(Arguments request) {
        return GroupRequests.elementsBeforeReason(request);
    }

    private static void begin(FeedArguments arguments, Client client) {
        FeedReply poll =
                arguments.member() == null
                        ? new FeedPoll(arguments, client)
                        : new GroupPoll(arguments, client);
        PollControl control = client.node().subscriptions().open(poll, arguments.mayBlock());
        ClientPoll.of(client).startWithLimit(control, poll, arguments.blockMillis());
    }
}
