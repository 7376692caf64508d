package io.sierra.server.access;

import io.sierra.storage.concurrent.Published;
import org.jspecify.annotations.Nullable;

/**
 * A mutable reference to the current version of an ACL {@link User}, shared by all connections that
 * are logged in as that user. A change of permissions therefore takes effect on them immediately.
 * Thread-safe.
 */
public final class Account {
    private final String name;
    @Published private volatile Permissions permissions;

    /** A user and its restrictions: {@code limits} is null if the user has full access. */
    private record Permissions(User user, @Nullable User limits) {
        Permissions(User user) {
            this(user, user.isUnlimited() ? null : user);
        }
    }

    Account(User user) {
        this.name = user.name();
        this.permissions = new Permissions(user);
    }

    public String name() {
        return name;
    }

    public User user() {
        return permissions.user();
    }

    /** Returns the user if any restriction applies, or null if the user has full access. */
    public @Nullable User userIfRestricted() {
        return permissions.limits();
    }

    void change(User newUser) {
        permissions = new Permissions(newUser);
    }
}
