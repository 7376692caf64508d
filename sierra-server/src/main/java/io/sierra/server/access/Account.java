package io.sierra.server.access;

import io.sierra.storage.concurrent.Published;
import org.jspecify.annotations.Nullable;

/**
 * The user that connections are logged in as. The rights can change at any time, which takes effect
 * at once on all of these connections. Any thread.
 */
public final class Account {
    private final String name;
    @Published private volatile Rights rights;

    /** A user, and the same again unless the user may do everything. */
    private record Rights(User user, @Nullable User limits) {
        Rights(User user) {
            this(user, user.isUnlimited() ? null : user);
        }
    }

    Account(User user) {
        this.name = user.name();
        this.rights = new Rights(user);
    }

    /** The name used to log in. */
    public String name() {
        return name;
    }

    /** The user with the present rights. */
    public User user() {
        return rights.user();
    }

    /** The same, or null if the user may do everything, as on most servers. */
    public @Nullable User limits() {
        return rights.limits();
    }

    void change(User newUser) {
        rights = new Rights(newUser);
    }
}
