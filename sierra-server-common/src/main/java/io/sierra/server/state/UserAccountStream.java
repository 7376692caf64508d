package io.sierra.server.state;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import java.util.Arrays;

/**
 * Recognizes the system stream {@code $users}, which stores the user accounts, and defines the
 * errors that it causes. Shared by the server and the tools.
 */
public final class UserAccountStream {
    /** The error reply of a node that has not read the stream yet. */
    public static final String NOT_LOADED =
            "TRYAGAIN this node has not loaded the user accounts yet; nothing was done, try again";

    /** The reason that a node gives if its settings lack the login that its store requires. */
    public static final String NO_PASSWORD =
            "the store requires a login, but this node has no password for the default user:"
                + " restart the node with access.password or a users file that defines that user";

    private UserAccountStream() {}

    /** Returns true for the events that describe the settings of the nodes instead of a user. */
    public static boolean isNodeSettingsEvent(String eventName) {
        return eventName.equals(SystemStreamKind.Names.LOGIN_REQUIRED)
                || eventName.equals(SystemStreamKind.Names.LOGIN_WAIVED);
    }

    public static boolean isUsersStream(byte[] streamId) {
        return Arrays.equals(streamId, SystemStreams.USERS.utf8());
    }
}
