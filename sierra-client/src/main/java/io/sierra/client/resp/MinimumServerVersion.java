package io.sierra.client.resp;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The oldest server release that the client, the tools and the Kafka connector work with.
 *
 * <p>A server is rejected only if it reports an older release. The release stays unknown if the
 * user may not run {@code INFO}, or if the server is a development build or a test store. A
 * pre-release counts as its release.
 */
public final class MinimumServerVersion {
    private static final int MAJOR = 0;
    private static final int MINOR = 11;

    private static final Pattern VERSION =
            Pattern.compile("sierradb_version:((\\d{1,9})\\.(\\d{1,9})\\S*)");

    private MinimumServerVersion() {}

    /** Asks the server of a new, authenticated connection. Returns an error if it is too old. */
    public static Optional<RespValue.Failed> check(RespConnection connection) throws IOException {
        Matcher version = VERSION.matcher(connection.call("INFO", "server").toString());
        if (!version.find()) {
            return Optional.empty();
        }
        int major = Integer.parseInt(version.group(2));
        int minor = Integer.parseInt(version.group(3));
        if (major > MAJOR || (major == MAJOR && minor >= MINOR)) {
            return Optional.empty();
        }
        return Optional.of(
                new RespValue.Failed(
                        "ERR the server runs SierraDB %s, which is too old: upgrade the server to %s.%s.0 or later"
                                .formatted(version.group(1), MAJOR, MINOR)));
    }
}
