package io.sierra.server.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ReadExceptionMapper;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Argument parsing, permission checks and error replies that the commands for partition-based
 * consumer groups share.
 */
public final class GroupCommandSupport {
    private static final long MAX_DELAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** A limit of 1 would park events whenever a member stops for an unrelated reason. */
    private static final int MIN_DELIVERIES = 2;

    private static final int MAX_DELIVERIES = 1000;

    private GroupCommandSupport() {}

    /** Runs off the event loop and returns the continuation that writes the reply. */
    public interface BlockingWork {
        Runnable run() throws GroupException, IOException;
    }

    public static String takeGroup(ArgumentCursor words) {
        String name = words.takeText("group name");
        try {
            var _ = GroupManager.stateStreamOf(name);
            return name;
        } catch (IllegalArgumentException e) {
            throw ArgumentCursor.invalidArgument("invalid group name: " + e.getMessage());
        }
    }

    /** Consumes the number after MAXDELIVERIES. */
    public static int takeMaxDeliveries(ArgumentCursor words) {
        long max = words.takeNumber("number after MAXDELIVERIES");
        if (max != 0 && (max < MIN_DELIVERIES || max > MAX_DELIVERIES)) {
            throw ArgumentCursor.invalidArgument(
                    "MAXDELIVERIES must be %d to %d, or 0 for no limit, but got %s"
                            .formatted(MIN_DELIVERIES, MAX_DELIVERIES, Long.toUnsignedString(max)));
        }
        return (int) max;
    }

    /** Consumes {@code <reason> [DELAY <ms> | PARK | RELEASE]}. The result has no position yet. */
    public static Rejection takeRejection(ArgumentCursor words) {
        byte[] bytes = words.takeBytes("reason after REJECT");
        // An error about the length or the encoding would replace the failure that the member
        // reports.
        // A replacement character is longer than an invalid byte, so the text is shortened twice.
        byte[] valid = TextExcerpt.prefix(bytes, Rejection.MAX_REASON_BYTES).getBytes(UTF_8);
        String reason = TextExcerpt.prefix(valid, Rejection.MAX_REASON_BYTES);
        long delay = Rejection.BACKOFF;
        if (words.takeKeyword("PARK")) {
            delay = Rejection.PARK;
        } else if (words.takeKeyword("RELEASE")) {
            delay = Rejection.RELEASE;
        } else if (words.takeKeyword("DELAY")) {
            delay = words.takeNumber("milliseconds after DELAY");
            if (delay > MAX_DELAY_MILLIS) {
                throw ArgumentCursor.invalidArgument(
                        "DELAY must be 0 to %d milliseconds, but got %d"
                                .formatted(MAX_DELAY_MILLIS, delay));
            }
        }
        if (words.isKeyword("PARK") || words.isKeyword("DELAY") || words.isKeyword("RELEASE")) {
            throw ArgumentCursor.invalidArgument(
                    "a REJECT takes either one DELAY or PARK or RELEASE");
        }
        return new Rejection(/* partitionId= */ 0, /* sequence= */ 0, reason, delay);
    }

    public static void requireAppendPermission(CommandDispatcher client, String group) {
        User limits = client.permissions().userIfRestricted();
        StreamId stream = GroupManager.stateStreamOf(group);
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new CommandRejectedException(
                    "NOPERM this command needs permission to append to the stream " + stream);
        }
    }

    /** A member must be able to read all of the group's events, or the group would skip some. */
    public static void requirePermissions(
            CommandDispatcher client, String group, byte[] streamPrefix) {
        User limits = client.permissions().userIfRestricted();
        if (limits != null
                && !(limits.mayAppendTo(GroupManager.stateStreamOf(group))
                        && limits.mayReadAllWithPrefix(streamPrefix))) {
            throw new CommandRejectedException(
                    "NOPERM a member of this consumer group needs permission to append to the"
                            + " stream "
                            + GroupManager.stateStreamOf(group)
                            + " and to read all streams, or all streams that match the group's"
                            + " STREAMPREFIX");
        }
    }

    /** Starts blocking work, and replies with an error if it fails. */
    public static void beginBlocking(CommandDispatcher client, BlockingWork work) {
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        return work.run();
                    } catch (GroupException | IOException | RuntimeException e) {
                        return () -> {
                            throw toCommandError(e);
                        };
                    }
                });
    }

    /** Like {@link #beginBlocking}, but passes a read barrier for all partitions first. */
    public static void beginBlockingAfterReadBarrier(CommandDispatcher client, BlockingWork work) {
        int[] partitionIds = client.node().partitionIds();
        CompletableFuture<@Nullable Failure> barrier =
                client.stalenessGuard().readBarrier(partitionIds);
        beginBlocking(
                client,
                () -> {
                    CommandRejectedException.throwIfPresent(barrier.join());
                    return work.run();
                });
    }

    /** Converts the exception of a group operation into an error reply. */
    public static CommandRejectedException toCommandError(Exception e) {
        if (e instanceof CommandRejectedException rejected) {
            return rejected;
        }
        return e instanceof GroupException
                ? new CommandRejectedException(String.valueOf(e.getMessage()))
                : new CommandRejectedException(ReadExceptionMapper.toFailure(e));
    }
}
