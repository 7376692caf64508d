package io.sierra.server.commands.feed;

import io.sierra.consumers.subscription.LongPoll;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.subscriptions.ClientPoll;
import io.sierra.server.connection.Request;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Reads the next page of the feed, which merges the events of all partitions by time: {@code EFEED
 * [[AFTER <token>] [NAME <name>] | GROUP <group> <consumer> [ACK <token> [REJECT <partition_id>
 * <sequence> <reason> [DELAY <ms> | PARK | RELEASE]] …] [HOLD <partition_id> <stream_id>] … [LEAVE]
 * [MAXDELIVERIES <n>]] [FROM START | FROM LATEST | FROM TIME <time>] [STREAMPREFIX <prefix>] [NAMES
 * <n> <name> …] [COUNT <n>] [BLOCK <ms>] [ERASURES] [FILTERVERSION <n>] [SINCE FIRST | SINCE
 * <time>] [COMPLETE [STREAMS | HISTORY]] [ALLOWEXPIRED ALL | ALLOWEXPIRED <time>] [DRYRUN] [FORMAT
 * JSON]}.
 */
final class FeedCommand implements ServerCommand {
    @Override
    public String transactionRejectionHint() {
        return "; use EPSCAN to read inside a transaction";
    }

    @Override
    public Request.Follow parse(ArgumentCursor words, CommandDispatcher client) {
        FeedArguments arguments = new FeedArguments(words);
        int partitionCount = client.node().partitioning().partitionCount();
        // A member resolves LATEST only if it creates its group.
        boolean resolvesLatest = arguments.startsAtLatest() && arguments.member() == null;
        return Request.Follow.ofConsumer(
                List.of(),
                () -> IntStream.range(0, resolvesLatest ? partitionCount : 0),
                () -> begin(arguments, client));
    }

    private static void begin(FeedArguments arguments, CommandDispatcher client) {
        AbstractFeedPoll poll =
                arguments.member() == null
                        ? new FeedPoll(arguments, client)
                        : new ConsumerGroupFeedPoll(arguments, client);
        LongPoll control =
                client.subscriptions().open(poll, arguments.mayBlock(), client.stalenessGuard());
        ClientPoll.of(client).startWithCappedTimeout(control, poll, arguments.blockMillis());
    }
}
