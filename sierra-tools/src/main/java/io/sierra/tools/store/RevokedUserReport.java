package io.sierra.tools.store;

import io.sierra.backup.restore.RevokedUsers;
import io.sierra.server.text.ControlCharacters;
import java.io.PrintWriter;

/** Lists the users that a restore has disabled or omitted, with the commands that revive them. */
final class RevokedUserReport {
    private RevokedUserReport() {}

    static void print(RevokedUsers users, PrintWriter out) {
        if (!users.disabled().isEmpty()) {
            out.println(
                    "These users were changed or deleted after the recovery point, and are"
                            + " disabled. Review each user with ACL GETUSER, and then run:");
        }
        for (String name : users.disabled()) {
            out.println("  " + ControlCharacters.escape(commandFor(name, users)));
        }
        if (users.disabled().contains(RevokedUsers.DEFAULT)) {
            out.println(
                    "If access.password is set, omit 'resetpass' and the password for 'default'.");
        }
        if (!users.absent().isEmpty()) {
            out.println(
                    "These users were created after the recovery point, and are missing. To create"
                            + " a user again, run:");
        }
        for (String name : users.absent()) {
            out.printf("  ACL SETUSER %s on >NEW_PASSWORD RULES%n", ControlCharacters.escape(name));
        }
        if (users.resetsDefault()) {
            out.println(
                    "No administrator is left, so the user 'default' has all permissions and no"
                            + " stored password. Start the server with a new access.password"
                            + " (SIERRA_ACCESS_PASSWORD), and log in as 'default'.");
        }
    }

    private static String commandFor(String name, RevokedUsers users) {
        return users.deleted().contains(name)
                ? "ACL DELUSER " + name
                : "ACL SETUSER %s on resetpass >NEW_PASSWORD".formatted(name);
    }
}
