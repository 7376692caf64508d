package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import java.io.IOException;
import java.util.List;

/**
 * {@code EGROUP <name> <FROM …|DELETE>}: sets the positions of a group, forwards or back, or
 * deletes it.
 */
public final class GroupCommand implements ServerCommand {
    private interface Change {
        void make(Groups groups) throws GroupException, IOException;
    }

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        String name = SubscriptionOptionWords.takeGroup(words);
        if (words.takeKeyword("DELETE")) {
            words.requireEnd();
            return new Request.Now(
                    () -> change(name, groups -> groups.delete(name), client),
                    client::hasRequestsUnderWay);
        }
        SubscribePartitions start = new SubscribeWords(words).takeStartOfAll();
        Subscriptions subscriptions = client.node().subscriptions();
        return new Request.Follow(
                List.of(),
                () -> subscriptions.latestOf(start),
                () ->
                        change(
                                name,
                                groups -> groups.set(name, () -> subscriptions.startsOf(start)),
                                client));
    }

    private static void change(String name, Change change, Client client) {
        User limits = client.access().limits();
        StreamId stream = Groups.streamOf(name);
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new RefusedException("NOPERM this needs the right to write the stream " + stream);
        }
        client.async()
                .beginBlocking(() -> {
                    try {
                        change.make(client.commands().groups());
                        return client::replyOk;
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            throw GroupReplies.refusal(e);
                        };
                    }
                });
    }
}
