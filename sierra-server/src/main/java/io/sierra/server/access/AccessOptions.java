package io.sierra.server.access;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization settings.
 *
 * @param password the default user's password; null to use the stored accounts, which by default
 *     require no password
 * @param usersFile the ACL file; null to keep the users in the store
 * @param copyOfUsers a file that caches the stored users for the next startup; null for no cache
 * @param isProtected true if remote clients must log in even when no password is set
 */
public record AccessOptions(
        @Nullable String password,
        @Nullable Path usersFile,
        @Nullable Path copyOfUsers,
        boolean isProtected) {
    /** Gives every client full access until users are defined. */
    public static final AccessOptions OPEN = new AccessOptions(null, null, null, false);

    byte @Nullable [] passwordBytes() {
        return password == null ? null : password.getBytes(StandardCharsets.UTF_8);
    }

    /** Omits the password: the text may end up in a log. */
    @Override
    public String toString() {
        return "users in %s, protected: %s".formatted(usersFile, isProtected);
    }
}
