package io.sierra.consumers.gaps;

import io.sierra.server.resp.CommandRejectedException;
import org.jspecify.annotations.Nullable;

/**
 * Says whether a consumer may pass a hole or an erased event.
 *
 * @param error the {@code EXPIRED} reply; null if there is no gap, or none has been found yet
 */
public record Verdict(boolean mayPass, @Nullable String error) {
    public static final Verdict PASS = new Verdict(/* mayPass= */ true, /* error= */ null);

    /** Tombstones remain to be read. The consumer stops here for now, and asks its next guard. */
    public static final Verdict UNDECIDED = new Verdict(/* mayPass= */ false, /* error= */ null);

    private static final String ERROR_PREFIX = "EXPIRED ";

    static Verdict ofGap(String message) {
        return new Verdict(/* mayPass= */ false, ERROR_PREFIX + message);
    }

    public static boolean isGapError(CommandRejectedException rejection) {
        return rejection.errorReply().startsWith(ERROR_PREFIX);
    }

    /** Rejects the command if there is a gap. */
    public void throwIfGap() {
        if (error != null) {
            throw new CommandRejectedException(error);
        }
    }
}
