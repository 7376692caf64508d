package io.sierra.server.internal;

import io.sierra.protocol.id.OwnStreams;
import java.util.Arrays;

/** What both the server and the tools need to know about the system stream {@code $users}. */
public final class UserAccountStream {
    /** The error reply of a node that has not read the stream yet. */
    public static final String NOT_LOADED =
            "TRYAGAIN this node has not loaded the user accounts yet; nothing was done, try again";

    private UserAccountStream() {}

    /** Returns true if the id is {@code $users}. */
    public static boolean hasId(byte[] streamId) {
        return Arrays.equals(streamId, OwnStreams.USERS.utf8());
    }
}
