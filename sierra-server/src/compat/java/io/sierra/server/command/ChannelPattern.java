package io.sierra.server.command;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.Failure;
import java.util.Optional;

/**
 * @deprecated Use {@link io.sierra.server.commands.follow.ChannelPattern}.
 */
@Deprecated
public sealed interface ChannelPattern {
    record Everything(Command.SubscribePartitions command) implements ChannelPattern {}

    record Streams(GlobPattern ids, Command.SubscribePartitions command)
            implements ChannelPattern {}

    record Partitions(GlobPattern ids, Command.Start from, long window) implements ChannelPattern {
        public Optional<Command.SubscribePartitions> command(int partitionCount) {
            return new io.sierra.server.commands.follow.ChannelPattern.Partitions(
                            ids.unwrap(), from, window)
                    .command(partitionCount);
        }
    }

    record Silent() implements ChannelPattern {}

    record Refused(Failure.InvalidArgument failure) implements ChannelPattern {}

    static ChannelPattern parse(byte[] pattern) {
        return switch (io.sierra.server.commands.follow.ChannelPattern.parse(pattern)) {
            case io.sierra.server.commands.follow.ChannelPattern.Everything it ->
                    new Everything(it.command());
            case io.sierra.server.commands.follow.ChannelPattern.Streams it ->
                    new Streams(new GlobPattern(it.ids()), it.command());
            case io.sierra.server.commands.follow.ChannelPattern.Partitions it ->
                    new Partitions(new GlobPattern(it.ids()), it.from(), it.window());
            case io.sierra.server.commands.follow.ChannelPattern.Silent _ -> new Silent();
            case io.sierra.server.commands.follow.ChannelPattern.Refused it ->
                    new Refused((Failure.InvalidArgument) it.failure());
        };
    }
}
