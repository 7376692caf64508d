package io.sierra.server.commands.internal;

import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.resp.ReadFailures;

/** The checks and errors that the commands for consumer groups of partitions share. */
public final class GroupRequests {
    private GroupRequests() {}

    /** Consumes the name of a group. */
    public static String takeGroup(Words words) {
        String name = words.takeText("group name");
        try {
            var _ = Groups.streamOf(name);
            return name;
        } catch (IllegalArgumentException e) {
            throw Words.invalidArgument("invalid group name: " + e.getMessage());
        }
    }

    /** A member must be able to read all of the group's events, or the group would skip some. */
    public static void requirePermissions(
            Client client, String group, SubscriptionOptions options) {
        User limits = client.access().limits();
        if (limits != null
                && !(limits.mayAppendTo(Groups.streamOf(group))
                        && limits.seesAllWith(options.streamPrefix()))) {
            throw new RefusedException(
                    "NOPERM a member of this consumer group needs permission to append to the"
                            + " stream "
                            + Groups.streamOf(group)
                            + " and to read all streams, or all streams that match the group's"
                            + " STREAMPREFIX");
        }
    }

    /** Converts the exception of a group operation into an error reply. */
    public static RefusedException refusal(Exception e) {
        if (e instanceof RefusedException refused) {
            return refused;
        }
        return e instanceof GroupException
                ? new RefusedException(String.valueOf(e.getMessage()))
                : new RefusedException(ReadFailures.of(e));
    }
}
