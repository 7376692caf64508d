package io.sierra.protocol.reply;

import java.util.Set;

/** Classifies error replies for the server, its tools and the client. */
public final class ErrorReplyClassifier {
    /** The reply with which a server closes a connection beyond its limit. */
    public static final String TOO_MANY_CLIENTS = "ERR max number of clients reached";

    /** Marks each {@code DBOPFAILED} that ends when the disk accepts writes. Clients match it. */
    private static final String APPENDS_RESUME = "appends resume when";

    /** Codes that mean that the command had no effect and may succeed on retry. */
    public static final Set<String> TEMPORARY =
            Set.of(
                    "MAILBOXFULL",
                    "INSUFFICIENTREPLICAS",
                    "TRYAGAIN",
                    "CLUSTERDOWN",
                    "ACTORSTOPPED");

    /** Codes after which a write may or may not be stored. */
    public static final Set<String> UNKNOWN_OUTCOME =
            Set.of("TIMEOUT", "QUORUMFAILED", "WRITEERR", "UNKNOWN");

    private ErrorReplyClassifier() {}

    /** Returns true if nothing was written, because the disk is full or unwritable for now. */
    public static boolean isDiskFull(String error) {
        return error.startsWith("DBOPFAILED ") && error.contains(APPENDS_RESUME);
    }

    /** Returns true for the only {@code CLUSTERDOWN} that lasts until an operator acts. */
    public static boolean isSealed(String error) {
        return error.startsWith("CLUSTERDOWN this store is sealed");
    }
}
