package io.sierra.server.commands.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Excerpt;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.internal.Rejection;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ReadFailures;
import java.util.concurrent.TimeUnit;

/** The checks and errors that the commands for consumer groups of partitions share. */
public final class GroupRequests {
    private static final long MAX_DELAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** A limit of 1 would park events whenever a member stops for an unrelated reason. */
    private static final int MIN_DELIVERIES = 2;

    private static final int MAX_DELIVERIES = 1000;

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

    /** Consumes the number after MAXDELIVERIES. */
    public static int takeMaxDeliveries(Words words) {
        long max = words.takeNumber("number after MAXDELIVERIES");
        if (max != 0 && (max < MIN_DELIVERIES || max > MAX_DELIVERIES)) {
            throw Words.invalidArgument(
                    "MAXDELIVERIES must be %d to %d, or 0 for no limit, but got %s"
                            .formatted(MIN_DELIVERIES, MAX_DELIVERIES, Long.toUnsignedString(max)));
        }
        return (int) max;
    }

    /** Consumes {@code <reason> [DELAY <ms> | PARK | RELEASE]}. The result has no position yet. */
    public static Rejection takeRejection(Words words) {
        byte[] bytes = words.takeData();
        if (bytes == null) {
            throw words.unexpected("reason after REJECT");
        }
        // An error about the length or the encoding would replace the failure that the member
        // reports.
        // A replacement character is longer than an invalid byte, so the text is shortened twice.
        byte[] valid = Excerpt.prefix(bytes, Rejection.MAX_REASON_BYTES).getBytes(UTF_8);
        String reason = Excerpt.prefix(valid, Rejection.MAX_REASON_BYTES);
        long delay = Rejection.BACKOFF;
        if (words.takeKeyword("PARK")) {
            delay = Rejection.PARK;
        } else if (words.takeKeyword("RELEASE")) {
            delay = Rejection.RELEASE;
        } else if (words.takeKeyword("DELAY")) {
            delay = words.takeNumber("milliseconds after DELAY");
            if (delay > MAX_DELAY_MILLIS) {
                throw Words.invalidArgument(
                        "DELAY must be 0 to %d milliseconds, but got %d"
                                .formatted(MAX_DELAY_MILLIS, delay));
            }
        }
        if (words.isKeyword("PARK") || words.isKeyword("DELAY") || words.isKeyword("RELEASE")) {
            throw Words.invalidArgument("a REJECT takes either one DELAY or PARK or RELEASE");
        }
        return new Rejection(/* partitionId= */ 0, /* sequence= */ 0, reason, delay);
    }

    /**
     * Returns how many elements the slow log may show, because a reason can quote personal data.
     */
    public static int elementsBeforeReason(Arguments request) {
        int count = 1;
        while (count < request.count() && !request.is(count - 1, "REJECT")) {
            count++;
        }
        return count;
    }

    public static void requireAppendPermission(Client client, String group) {
        User limits = client.access().limits();
        StreamId stream = Groups.streamOf(group);
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new RefusedException(
                    "NOPERM this command needs permission to append to the stream " + stream);
        }
    }

    /** A member must be able to read all of the group's events, or the group would skip some. */
    public static void requirePermissions(Client client, String group, byte[] streamPrefix) {
        User limits = client.access().limits();
        if (limits != null
                && !(limits.mayAppendTo(Groups.streamOf(group))
                        && limits.seesAllWith(streamPrefix))) {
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
