package io.sierra.server.commands.follow;

import io.sierra.protocol.id.KeyRule;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.commands.internal.GlobArguments;
import io.sierra.server.info.NamesInUse;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import java.nio.ByteBuffer;
import java.util.List;

/** {@code PUBSUB CHANNELS|NUMSUB|NUMPAT}: reports the channels and patterns of all clients. */
public final class PubSubCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        NamesInUse channels = client.frontEnd().metrics().channels();
        switch (request.upperCaseText(1)) {
            case "CHANNELS" -> channels(request, channels, client);
            case "NUMSUB" -> subscribers(request, channels, client);
            case "NUMPAT" -> client.reply().integer(client.frontEnd().metrics().patterns().count());
            default -> throw unknownSubcommand(request);
        }
    }

    private static void channels(Arguments request, NamesInUse channels, Client client) {
        GlobPattern pattern = GlobArguments.parse(request.count() == 2 ? "*" : request.text(2));
        List<ByteBuffer> matching =
                channels.names().stream()
                        .filter(name -> isVisibleTo(name.array(), client))
                        .filter(name -> pattern.matches(name.array(), name.capacity()))
                        .toList();
        RespWriter out = client.reply();
        out.arrayHeader(matching.size());
        matching.forEach(name -> out.bulk(name.array()));
    }

    /** {@code NUMSUB [channel …]}: returns the number of subscribers of each channel. */
    private static void subscribers(Arguments request, NamesInUse channels, Client client) {
        RespWriter out = client.reply();
        out.arrayHeader(2 * (request.count() - 2));
        for (int i = 2; i < request.count(); i++) {
            out.bulk(request.bytes(i));
            boolean isVisible = isVisibleTo(request.bytes(i), client);
            out.integer(isVisible ? channels.usersOf(ByteBuffer.wrap(request.bytes(i))) : 0);
        }
    }

    /** Returns false if the channel names a stream that is hidden from the client. */
    private static boolean isVisibleTo(byte[] channel, Client client) {
        return !(ChannelName.parse(channel, KeyRule.NAME)
                        instanceof ChannelName.Events(var command))
                || client.access().seen(command).equals(command);
    }
}
