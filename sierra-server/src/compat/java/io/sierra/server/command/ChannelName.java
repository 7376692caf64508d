package io.sierra.server.command;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.reply.Failure;

/**
 * @deprecated Use {@link io.sierra.server.commands.follow.ChannelName}.
 */
@Deprecated
public sealed interface ChannelName {
    String PREFIX = io.sierra.server.commands.follow.ChannelName.PREFIX;
    String STREAM = io.sierra.server.commands.follow.ChannelName.STREAM;
    String PARTITION = io.sierra.server.commands.follow.ChannelName.PARTITION;
    String ALL = io.sierra.server.commands.follow.ChannelName.ALL;

    record Events(Command.Subscribe command) implements ChannelName {}

    record Silent() implements ChannelName {}

    record Refused(Failure.InvalidArgument failure) implements ChannelName {}

    /** Parses a channel name for a store that derives partition keys from whole stream ids. */
    static ChannelName parse(byte[] channel) {
        return switch (io.sierra.server.commands.follow.ChannelName.parse(channel, KeyRule.NAME)) {
            case io.sierra.server.commands.follow.ChannelName.Events it -> new Events(it.command());
            case io.sierra.server.commands.follow.ChannelName.Silent _ -> new Silent();
            case io.sierra.server.commands.follow.ChannelName.Refused it ->
                    new Refused((Failure.InvalidArgument) it.failure());
        };
    }
}
