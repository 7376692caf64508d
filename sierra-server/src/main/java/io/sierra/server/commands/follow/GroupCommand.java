package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.internal.GroupSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * {@code EGROUP <name> <FROM …|DELETE>}: moves the checkpoints of a consumer group, or deletes it.
 * {@code EGROUP <name> <MAXDELIVERIES n [BACKOFF ms]|RETRY [stream]|SKIP stream [VERSION n]>}:
 * configures when events are parked, or resumes parked streams. {@code EGROUP <name> EXTEND
 * <consumer> <ms>}: gives a polling member more time. {@code EGROUP <name> INFO}: returns the
 * settings.
 */
public final class GroupCommand implements ServerCommand {
    private static final long MAX_MILLIS = 3_600_000;

    /** Runs off the event loop and returns the continuation that writes the reply. */
    private interface BlockingOperation {
        Runnable run(Groups groups) throws GroupException, IOException;
    }

    private interface GroupUpdate {
        void run(Groups groups) throws GroupException, IOException;
    }

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        if (words.remaining() == 1 && words.isKeyword("HELP")) {
            List<String> lines = new ArrayList<>(words.help());
            lines.add("Use ESUBS GROUPS to list the groups, with their parked or delayed streams.");
            return new Request.Now(() -> {
                client.reply().arrayHeader(lines.size());
                lines.forEach(client.reply()::bulk);
            });
        }
        String name = GroupRequests.takeGroup(words);
        if (words.takeKeyword("INFO")) {
            words.requireEnd();
            BlockingOperation work =
                    groups -> {
                        GroupSettings settings = groups.settingsOf(name);
                        return () ->
                                GroupReplies.writeSettings(settings, client.connection().reply());
                    };
            return new Request.Now(() -> begin(name, work, client), client::hasRequestsUnderWay);
        }
        if (words.takeKeyword("DELETE")) {
            words.requireEnd();
            return new Request.Now(
                    () -> change(name, groups -> groups.delete(name), client),
                    client::hasRequestsUnderWay);
        }
        if (words.takeKeyword("MAXDELIVERIES")) {
            int max = GroupRequests.takeMaxDeliveries(words);
            long backoff =
                    words.takeKeyword("BACKOFF")
                            ? takeMillis(words, "BACKOFF")
                            : Groups.DEFAULT_BACKOFF_MILLIS;
            words.requireEnd();
            return new Request.Now(
                    () ->
                            change(
                                    name,
                                    groups -> groups.limitDeliveries(name, max, backoff),
                                    client),
                    client::hasRequestsUnderWay);
        }
        if (words.takeKeyword("EXTEND")) {
            String consumer = words.takeText("consumer name");
            long millis = takeMillis(words, "EXTEND");
            words.requireEnd();
            BlockingOperation work =
                    groups -> {
                        boolean isMember = groups.extend(name, consumer, millis);
                        return () -> client.connection().reply().integer(isMember ? 1 : 0);
                    };
            return new Request.Now(() -> begin(name, work, client), client::hasRequestsUnderWay);
        }
        boolean skips = words.takeKeyword("SKIP");
        if (skips || words.takeKeyword("RETRY")) {
            StreamId stream = skips || !words.atEnd() ? words.takeStreamId("stream id") : null;
            Long version =
                    skips && words.takeKeyword("VERSION")
                            ? words.takeNumber("stream version after VERSION")
                            : null;
            words.requireEnd();
            BlockingOperation work =
                    groups -> {
                        int count =
                                stream != null && version != null
                                        ? groups.skip(name, stream, version)
                                        : groups.giveOutAgain(name, stream, skips);
                        return () -> client.connection().reply().integer(count);
                    };
            return new Request.Now(() -> begin(name, work, client), client::hasRequestsUnderWay);
        }
        SubscribePartitions start = new SubscribeArguments(words).takeStartOfAll();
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

    private static long takeMillis(Words words, String option) {
        long millis = words.takeNumber("milliseconds after " + option);
        if (millis < 0 || millis > MAX_MILLIS) {
            throw Words.invalidArgument(
                    "%s must be 0 to %d milliseconds, but got %s"
                            .formatted(option, MAX_MILLIS, Long.toUnsignedString(millis)));
        }
        return millis;
    }

    private static void change(String name, GroupUpdate change, Client client) {
        BlockingOperation work =
                groups -> {
                    change.run(groups);
                    return client::replyOk;
                };
        begin(name, work, client);
    }

    private static void begin(String name, BlockingOperation work, Client client) {
        GroupRequests.requireAppendPermission(client, name);
        client.async()
                .beginBlocking(() -> {
                    try {
                        return work.run(client.commands().groups());
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            throw GroupRequests.refusal(e);
                        };
                    }
                });
    }
}
