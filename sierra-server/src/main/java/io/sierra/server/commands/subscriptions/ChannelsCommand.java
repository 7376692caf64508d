package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;

/**
 * Implements Redis's pub/sub commands, whose channels carry stored events: {@code SUBSCRIBE channel
 * …}, {@code UNSUBSCRIBE [channel …]}, {@code PSUBSCRIBE pattern …} and {@code PUNSUBSCRIBE
 * [pattern …]}.
 */
final class ChannelsCommand implements ServerCommand.NonTransactional {

    @Override
    public boolean isAllowedInSubscriberMode() {
        return true;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        Arguments request = words.request();
        ClientPubSubSubscriptions channels = ClientPubSubSubscriptions.of(client);

        return switch (words.command()) {
            case "subscribe" -> channels.channelRequest(request);
            case "psubscribe" -> channels.patternRequest(request);
            case "unsubscribe" -> new Request.Now(() -> channels.unsubscribe(request));
            default -> new Request.Now(() -> channels.unsubscribeByPattern(request));
        };
    }
}
