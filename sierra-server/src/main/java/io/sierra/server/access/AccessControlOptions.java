package io.sierra.server.access;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization settings.
 *
 * @param password the default user's password; null to use the stored accounts
 * @param usersFile the ACL file; null to keep the users in the store
 * @param copyOfUsers a file that caches the stored users for the next startup; null for no cache
 * @param isProtected true if remote clients must log in even when no password is set
 */
public record AccessControlOptions(
        @Nullable String password,
        @Nullable Path usersFile,
        @Nullable Path copyOfUsers,
        boolean isProtected) {
    /** Gives every client full access until users are defined. */
    public static final AccessControlOptions OPEN =
            new AccessControlOptions(null, null, null, false);

    /** Returns {@link #copyOfUsers}, or null if a cache would overwrite the users file. */
    @Nullable Path cacheFile() throws IOException {
        boolean isUsersFile =
                usersFile != null
                        && copyOfUsers != null
                        && Files.exists(usersFile)
                        && Files.exists(copyOfUsers)
                        && Files.isSameFile(usersFile, copyOfUsers);
        return isUsersFile ? null : copyOfUsers;
    }

    byte @Nullable [] passwordBytes() {
        return password == null ? null : password.getBytes(StandardCharsets.UTF_8);
    }

    /** Omits the password: the text may end up in a log. */
    @Override
    public String toString() {
        return "users in %s, protected: %s".formatted(usersFile, isProtected);
    }
}
