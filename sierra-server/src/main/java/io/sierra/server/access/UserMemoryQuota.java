package io.sierra.server.access;

import io.sierra.server.state.StateMemoryBudget;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that ACL users occupy to a quarter of the {@link StateMemoryBudget}, the server's
 * memory limit for long-lived state that clients create. Other state cannot take this quota, so no
 * client can keep an administrator from changing permissions. Stored users are always loaded. The
 * {@link UserStore} never calls the instance methods concurrently.
 */
final class UserMemoryQuota {
    private static final int BUDGET_DIVISOR = 4;

    /** A user with its command permissions, which the number of commands bounds. */
    private static final int USER_BYTES = 2 << 10;

    /** A pattern or a password hash, excluding the text of the pattern. */
    private static final int RULE_BYTES = 200;

    /** Text is also held in the lines that ACL LIST and the users file are made of. */
    private static final int COPIES = 4;

    private final StateMemoryBudget budget;
    private long heldBytes;

    UserMemoryQuota(StateMemoryBudget budget) {
        this.budget = budget;
    }

    void update(Collection<User> users) {
        long bytes = users.stream().mapToLong(UserMemoryQuota::bytesOf).sum();
        budget.forceReserve(bytes - heldBytes);
        heldBytes = bytes;
    }

    /** Rejects a command that is too large even for an empty share, before it is parsed. */
    void requireRoomFor(List<byte[]> rules) throws AclRuleException {
        requireWithinLimit(rules.stream().mapToLong(rule -> bytesOfRule(rule.length)).sum());
    }

    /** Returns the changed user if it fits, or if it is no larger than before. */
    User admit(@Nullable User before, User after) throws AclRuleException {
        long moreBytes = bytesOf(after) - (before == null ? 0 : bytesOf(before));
        if (moreBytes > 0) {
            requireWithinLimit(heldBytes + moreBytes);
        }
        return after;
    }

    private void requireWithinLimit(long bytes) throws AclRuleException {
        long limitBytes = budget.limitBytes() / BUDGET_DIVISOR;
        if (bytes > limitBytes) {
            throw new AclRuleException(
                    ("OOM not enough memory for this user: users and their rules are limited to %d"
                         + " bytes, an eighth of limits.memory_bytes; delete unused users or"
                         + " patterns")
                            .formatted(limitBytes));
        }
    }

    private static long bytesOf(User user) {
        long bytes = USER_BYTES + (long) COPIES * user.name().length();
        bytes += (long) RULE_BYTES * user.passwords().size();
        for (List<AclNamePattern> patterns : List.of(user.streams(), user.channels())) {
            bytes += patterns.stream().mapToLong(each -> bytesOfRule(each.text().length())).sum();
        }
        return bytes;
    }

    private static long bytesOfRule(int length) {
        return RULE_BYTES + (long) COPIES * length;
    }
}
