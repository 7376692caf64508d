package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.groups.GroupAdmin;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.state.GroupSettings;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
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
final class GroupCommand implements ServerCommand.NonTransactional {
    private static final long MAX_MILLIS = 3_600_000;

    /** Runs off the event loop and returns the continuation that writes the reply. */
    private interface BlockingOperation {
        Runnable run(GroupAdmin groups) throws GroupException, IOException;
    }

    private interface GroupUpdate {
        void run(GroupAdmin groups) throws GroupException, IOException;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        if (words.remaining() == 1 && words.isKeyword("HELP")) {
            List<String> lines = new ArrayList<>(words.helpLines());
            lines.add("Use ESUBS GROUPS to list the groups, with their parked or delayed streams.");
            return new Request.Now(() -> client.replyWriter().writeBulkStringArray(lines));
        }
        String name = GroupCommandSupport.takeGroup(words);
        if (words.takeKeyword("INFO")) {
            words.requireEnd();
            BlockingOperation work =
                    groups -> {
                        GroupSettings settings = groups.settingsOf(name);
                        return () ->
                                ConsumerGroupReplies.writeSettings(settings, client.replyWriter());
                    };
            return request(name, work, client);
        }
        if (words.takeKeyword("DELETE")) {
            words.requireEnd();
            return request(name, replyingOk(groups -> groups.delete(name), client), client);
        }
        if (words.takeKeyword("MAXDELIVERIES")) {
            int max = GroupCommandSupport.takeMaxDeliveries(words);
            long backoff =
                    words.takeKeyword("BACKOFF")
                            ? takeMillis(words, "BACKOFF")
                            : GroupManager.DEFAULT_BACKOFF_MILLIS;
            words.requireEnd();
            GroupUpdate update = groups -> groups.setRetryPolicy(name, max, backoff);
            return request(name, replyingOk(update, client), client);
        }
        if (words.takeKeyword("EXTEND")) {
            String consumer = words.takeText("consumer name");
            long millis = takeMillis(words, "EXTEND");
            words.requireEnd();
            BlockingOperation work =
                    groups -> {
                        boolean isMember = groups.extendAckDeadline(name, consumer, millis);
                        return () -> client.replyWriter().writeInteger(isMember ? 1 : 0);
                    };
            return request(name, work, client);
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
                                        ? groups.skipParkedEvent(name, stream, version)
                                        : groups.redeliverParked(name, stream, skips);
                        return () -> client.replyWriter().writeInteger(count);
                    };
            return request(name, work, client);
        }
        SubscribePartitions start = new SubscribeArguments(words).takeStartOfAll();

        GroupUpdate update =
                groups ->
                        groups.resetCheckpoints(
                                name,
                                () ->
                                        client.commands()
                                                .groups()
                                                .resolveStartSequences(
                                                        start, client.subscriptions()));
        return new Request.Follow(
                List.of(),
                () -> {
                    requireCompleteMap(start, client.node().partitioning().partitionCount());
                    begin(name, replyingOk(update, client), client);
                });
    }

    /** Rejects a FROM MAP that would move a partition to its end, or to DEFAULT, by mistake. */
    private static void requireCompleteMap(SubscribePartitions start, int partitionCount) {
        for (int id : start.starts().keySet()) {
            if (id >= partitionCount) {
                throw new CommandRejectedException(new Failure.NoSuchPartition(id, partitionCount));
            }
        }
        if (start.starts().isEmpty() || !(start.otherwise() instanceof Start.Latest)) {
            return;
        }
        for (int id = 0; id < partitionCount; id++) {
            if (!start.starts().containsKey(id)) {
                throw ArgumentCursor.invalidArgument(
                        "FROM MAP has no position for partition %d: EGROUP moves all %d partitions, so list each of them or add DEFAULT <sequence>"
                                .formatted(id, partitionCount));
            }
        }
    }

    private static long takeMillis(ArgumentCursor words, String option) {
        long millis = words.takeNumber("milliseconds after " + option);
        if (millis < 0 || millis > MAX_MILLIS) {
            throw ArgumentCursor.invalidArgument(
                    "%s must be 0 to %d milliseconds, but got %s"
                            .formatted(option, MAX_MILLIS, Long.toUnsignedString(millis)));
        }
        return millis;
    }

    private static BlockingOperation replyingOk(GroupUpdate update, CommandDispatcher client) {
        return groups -> {
            update.run(groups);
            return client::replyOk;
        };
    }

    private static Request request(String name, BlockingOperation work, CommandDispatcher client) {
        return new Request.Now(() -> begin(name, work, client), client::hasRequestsInFlight);
    }

    private static void begin(String name, BlockingOperation work, CommandDispatcher client) {
        GroupCommandSupport.requireAppendPermission(client, name);
        GroupCommandSupport.beginBlocking(
                client, () -> work.run(client.commands().groups().admin()));
    }
}
