package io.sierra.server.commands.follow;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.GroupRequests;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.internal.Rejection;
import io.sierra.server.resp.Arguments;
import java.io.IOException;
import java.util.UUID;

/**
 * {@code EACK <subscription_id> <cursor> [REJECT <reason> [DELAY <ms> | PARK | RELEASE]]}:
 * acknowledges all events up to the cursor, or rejects the event at the cursor and acknowledges the
 * earlier events.
 */
public final class AcknowledgeCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        UUID id = words.takeUuid("subscription id");
        long cursor = words.takeNumber("number");
        if (words.takeKeyword("REJECT")) {
            Rejection rejection = GroupRequests.takeRejection(words);
            words.requireEnd();
            if (client.transaction().isOpen()) {
                throw Words.invalidArgument("REJECT is not allowed inside MULTI");
            }
            return new Request.Now(
                    () -> reject(id, cursor, rejection, client), client::hasRequestsUnderWay);
        }
        words.requireEnd();
        return new Request.Now(() -> {
            ClientSubscriptions.of(client).find(id).feed().acknowledge(cursor);
            client.replyOk();
        });
    }

    private static void reject(UUID id, long cursor, Rejection rejection, Client client) {
        if (!(ClientSubscriptions.of(client).find(id).feed()
                instanceof ConsumerGroupMemberFeed member)) {
            throw Words.invalidArgument(
                    "REJECT needs a member of a consumer group: subscribe with EPSUB * WITH GROUP");
        }
        GroupRequests.requireAppendPermission(client, member.groupName());
        client.async()
                .beginBlocking(() -> {
                    try {
                        long lastSkipped = member.reject(cursor, rejection);
                        return () -> client.connection().reply().integer(lastSkipped);
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            throw GroupRequests.refusal(e);
                        };
                    }
                });
    }

    @Internal
    @Override
    public int shownElements(Arguments request) {
        return GroupRequests.elementsBeforeReason(request);
    }
}
