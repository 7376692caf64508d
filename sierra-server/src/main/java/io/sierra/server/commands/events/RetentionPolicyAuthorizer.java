package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.SnapshotStreamNaming;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a user may change a retention policy with {@code ERETAIN}: a policy must not delete
 * what its author may not trim. The checks never look at the store, so a rejection reveals nothing
 * about it. A null user has no restrictions.
 */
final class RetentionPolicyAuthorizer {
    private static final String TRIM_COMMAND = "etrim";

    private RetentionPolicyAuthorizer() {}

    /** Rejects a user who may not append to every stream that matches the pattern. */
    static void requireAppend(@Nullable User user, String pattern) {
        if (user == null) {
            return;
        }
        boolean isAllowed =
                pattern.endsWith("*")
                        ? user.mayAppendToAllWithPrefix(
                                pattern.substring(0, pattern.length() - 1).getBytes(UTF_8))
                        : user.mayAppendTo(StreamId.of(pattern));
        if (!isAllowed) {
            throw new CommandRejectedException(
                    "%1$s: ERETAIN needs permission to append to every stream that matches %2$s (ACL rule ~%2$s)"
                            .formatted(EventDeletionRequest.NO_RIGHT, pattern));
        }
    }

    /** Rejects a user who may not trim every stream of a pattern, and their future snapshots. */
    static void requireTrim(@Nullable User user, String pattern) {
        if (user == null) {
            return;
        }
        requireAppend(user, pattern);
        if (!user.mayRun(TRIM_COMMAND)) {
            throw new CommandRejectedException(
                    ("NOPERM User %s has no permissions to run the '%s' command, which this change"
                                    + " needs because it can delete events")
                            .formatted(user.name(), TRIM_COMMAND));
        }
        StreamId snapshots =
                pattern.endsWith("*")
                        ? null
                        : SnapshotStreamNaming.snapshotStreamOf(StreamId.of(pattern));
        if (snapshots != null && !user.mayAppendTo(snapshots)) {
            throw new CommandRejectedException(
                    "%s: the policy also applies to the snapshots in %s"
                            .formatted(EventDeletionRequest.NO_RIGHT, snapshots));
        }
    }
}
