package io.sierra.backup.restore;

import java.util.List;
import java.util.Set;

/**
 * The users that a restore has treated differently from their state at the recovery point.
 *
 * @param disabled the restored users who were changed or deleted after the recovery point
 * @param deleted the users who were deleted after the recovery point; those that the store has are
 *     also in {@code disabled}
 * @param absent the users who were created after the recovery point
 * @param resetsDefault true if no administrator remained, so that the default user has all
 *     permissions, and needs the setting {@code access.password}
 */
public record RevokedUsers(
        List<String> disabled, Set<String> deleted, List<String> absent, boolean resetsDefault) {
    public static final String DEFAULT = "default";

    static final RevokedUsers NONE =
            new RevokedUsers(List.of(), Set.of(), List.of(), /* resetsDefault= */ false);
}
