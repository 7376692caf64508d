package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.groups.state.Rejection;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import java.util.UUID;

/**
 * {@code EACK <subscription_id> <cursor> [REJECT <reason> [DELAY <ms> | PARK | RELEASE]]}:
 * acknowledges all events up to the cursor, or rejects the event at the cursor and acknowledges the
 * earlier events.
 */
final class AcknowledgeCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        UUID id = words.takeUuid("subscription id");
        long cursor = words.takeNumber("number");
        if (words.takeKeyword("REJECT")) {
            Rejection rejection = GroupCommandSupport.takeRejection(words);
            words.requireEnd();
            if (client.transaction().isOpen()) {
                throw ArgumentCursor.invalidArgument("REJECT is not allowed inside MULTI");
            }
            return new Request.Now(
                    () -> reject(id, cursor, rejection, client), client::hasRequestsInFlight);
        }
        words.requireEnd();
        return new Request.Now(() -> {
            ClientSubscriptionManager.of(client).find(id).feed().acknowledge(cursor);
            client.replyOk();
        });
    }

    private static void reject(
            UUID id, long cursor, Rejection rejection, CommandDispatcher client) {
        if (!(ClientSubscriptionManager.of(client).find(id).feed()
                instanceof ConsumerGroupMemberFeed member)) {
            throw ArgumentCursor.invalidArgument(
                    "REJECT needs a member of a consumer group: subscribe with EPSUB * WITH GROUP");
        }
        GroupCommandSupport.requireAppendPermission(client, member.groupName());
        GroupCommandSupport.beginBlocking(
                client,
                () -> {
                    long lastSkipped = member.reject(cursor, rejection);
                    return () -> client.replyWriter().writeInteger(lastSkipped);
                });
    }
}
