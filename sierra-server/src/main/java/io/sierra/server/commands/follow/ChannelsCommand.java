package io.sierra.server.commands.follow;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.List;
import java.util.stream.IntStream;

/**
 * {@code SUBSCRIBE channel …}, {@code UNSUBSCRIBE [channel …]}, {@code PSUBSCRIBE pattern …} and
 * {@code PUNSUBSCRIBE [pattern …]}.
 */
public final class ChannelsCommand implements ServerCommand {
    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public boolean goesWithMessages() {
        return true;
    }

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        Arguments request = words.request();
        ClientChannels channels = ClientChannels.of(client);
        int partitionCount = client.node().partitioning().partitionCount();
        return switch (words.command()) {
            case "subscribe" -> follow(partitionCount, () -> channels.subscribe(request));
            case "psubscribe" -> follow(partitionCount, () -> channels.subscribeByPattern(request));
            case "unsubscribe" -> new Request.Now(() -> channels.unsubscribe(request));
            default -> new Request.Now(() -> channels.unsubscribeByPattern(request));
        };
    }

    private static Request follow(int partitionCount, Runnable subscribe) {
        return new Request.Follow(List.of(), () -> IntStream.range(0, partitionCount), subscribe);
    }
}
