package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.GlobArgumentParser;
import io.sierra.server.commands.push.ChannelName;
import io.sierra.server.info.ChannelSubscriberCounts;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import java.nio.ByteBuffer;
import java.util.List;

/** {@code PUBSUB CHANNELS|NUMSUB|NUMPAT}: reports the channels and patterns of all clients. */
final class PubSubCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        ChannelSubscriberCounts channels =
                client.connectionServices().metrics().channelSubscribers();
        switch (request.upperCaseText(1)) {
            case "CHANNELS" -> channels(request, channels, client);
            case "NUMSUB" -> subscribers(request, channels, client);
            case "NUMPAT" ->
                    client.replyWriter()
                            .writeInteger(
                                    client.connectionServices()
                                            .metrics()
                                            .patternSubscribers()
                                            .channelCount());
            default -> throw unknownSubcommand(request);
        }
    }

    private static void channels(
            Arguments request, ChannelSubscriberCounts channels, CommandDispatcher client) {
        GlobPattern pattern =
                GlobArgumentParser.parse(request.count() == 2 ? "*" : request.text(2));
        List<ByteBuffer> matching =
                channels.names().stream()
                        .filter(name -> isVisibleTo(name.array(), client))
                        .filter(name -> pattern.matches(name.array(), name.capacity()))
                        .toList();
        RespWriter out = client.replyWriter();
        out.writeArray(matching, name -> out.writeBulkString(name.array()));
    }

    /** {@code NUMSUB [channel …]}: returns the number of subscribers of each channel. */
    private static void subscribers(
            Arguments request, ChannelSubscriberCounts channels, CommandDispatcher client) {
        RespWriter out = client.replyWriter();
        out.writeArrayHeader(2 * (request.count() - 2));
        for (int i = 2; i < request.count(); i++) {
            out.writeBulkString(request.bytes(i));
            boolean isVisible = isVisibleTo(request.bytes(i), client);
            out.writeInteger(
                    isVisible ? channels.subscriberCount(ByteBuffer.wrap(request.bytes(i))) : 0);
        }
    }

    /** Returns false if the channel names a stream that is hidden from the client. */
    private static boolean isVisibleTo(byte[] channel, CommandDispatcher client) {
        return !(ChannelName.parse(channel, PartitionKeyRule.NAME)
                        instanceof ChannelName.Events(var command))
                || ClientSubscriptionManager.streamsOf(command).stream()
                        .allMatch(client.permissions()::mayRead);
    }
}
