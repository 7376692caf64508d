package io.sierra.server.access;

import io.sierra.cluster.health.UserListTracker;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What the stream {@code $users} says at one version.
 *
 * @param users the stored users by name, including the default user
 * @param isLoginRequired true if the settings of some node have required a login, and no operator
 *     has waived that since
 * @param version the number of events that the list reflects, or {@link UserListTracker#UNKNOWN}
 */
record UserList(Map<String, User> users, boolean isLoginRequired, long version) {
    UserList {
        users = Collections.unmodifiableMap(new LinkedHashMap<>(users));
    }

    UserList withLoginRequired() {
        return new UserList(users, /* isLoginRequired= */ true, version);
    }

    User storedDefault() {
        return Objects.requireNonNull(users.get(User.DEFAULT));
    }

    /** Returns true if the store requires a login, but its default user would admit everyone. */
    boolean isDefaultLocked() {
        return isLoginRequired && storedDefault().allowsPasswordlessLogin();
    }

    /**
     * Returns the default user of a node whose settings define none. A locked user also loses all
     * permissions, which stops the clients that had connected without a login.
     */
    User effectiveDefault() {
        return isDefaultLocked() ? User.blank(User.DEFAULT) : storedDefault();
    }
}
