package io.sierra.tools.remote;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A user name (null for the default user) and password (null for no login). The password comes from
 * the environment, because all users of a machine can see command-line arguments.
 */
public record Credentials(@Nullable String user, @Nullable String password) {
    /** The environment variable with the password, the same as for redis-cli. */
    public static final String VARIABLE = "REDISCLI_AUTH";

    /** The server's own password variable: the fallback inside the server's container. */
    private static final String SERVER_PASSWORD_VARIABLE = "SIERRA_ACCESS_PASSWORD";

    public static final Credentials NONE = new Credentials(null, null);

    /** Creates credentials with the password from the environment; null is the default user. */
    public static Credentials of(@Nullable String user, Map<String, String> environment) {
        String password = environment.get(VARIABLE);
        return new Credentials(
                user,
                password == null && user == null
                        ? environment.get(SERVER_PASSWORD_VARIABLE)
                        : password);
    }

    /** Returns the HELLO command that logs in with these credentials. */
    public Object[] hello() {
        return password == null && user == null
                ? new Object[] {"HELLO", "3"}
                : new Object[] {
                    "HELLO",
                    "3",
                    "AUTH",
                    user == null ? "default" : user,
                    password == null ? "" : password
                };
    }

    /** Returns the user name only, never the password. */
    @Override
    public String toString() {
        return user == null ? "default" : user;
    }
}
