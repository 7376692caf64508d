package io.sierra.client.resp;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The oldest server release that the client, the tools and the Kafka connector work with.
 *
 * <p>A server is rejected if it reports an older release or, for a user who may not run {@code
 * INFO}, lacks a command of the oldest supported release. A development build or a test store is
 * accepted, and a pre-release counts as its release.
 */
public final class MinimumServerVersion {
    private static final int MAJOR = 0;
    private static final int MINOR = 11;

    private static final Pattern VERSION =
            Pattern.compile("sierradb_version:((\\d{1,9})\\.(\\d{1,9})\\S*)");

    private MinimumServerVersion() {}

    /** Asks the server of a new, authenticated connection. Returns an error if it is too old. */
    public static Optional<RespValue.Failed> check(RespConnection connection) throws IOException {
        RespValue info = connection.call("INFO", "server");
        if (info instanceof RespValue.Failed error && error.code().equals("NOPERM")) {
            return hasIdentifyCommand(connection)
                    ? Optional.empty()
                    : tooOld("an earlier release of SierraDB");
        }
        Matcher version = VERSION.matcher(info.toString());
        if (!version.find()) {
            return Optional.empty();
        }
        int major = Integer.parseInt(version.group(2));
        int minor = Integer.parseInt(version.group(3));
        if (major > MAJOR || (major == MAJOR && minor >= MINOR)) {
            return Optional.empty();
        }
        return tooOld("SierraDB " + version.group(1));
    }

    /** {@code EIDENTIFY} needs no permission. */
    private static boolean hasIdentifyCommand(RespConnection connection) throws IOException {
        return !(connection.call("EIDENTIFY", "release") instanceof RespValue.Failed error
                && error.message().startsWith("ERR unknown command"));
    }

    private static Optional<RespValue.Failed> tooOld(String release) {
        return Optional.of(
                new RespValue.Failed(
                        "ERR the server runs %s, which is too old: upgrade the server to %s.%s.0 or later"
                                .formatted(release, MAJOR, MINOR)));
    }
}
