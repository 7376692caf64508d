package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells whether a store was restored from a backup, and so has the positions of its source. */
final class RestoreProbe {
    private static final String DIVERGED = "DIVERGED";
    private static final long BEYOND_ANY_END = 1_000_000 * SequenceJump.MIN_LENGTH;

    private final ReconnectingClient link;
    private @Nullable Boolean isRestored;

    RestoreProbe(ReconnectingClient link) {
        this.link = link;
    }

    /** Only a restored store rejects a read beyond the end of a partition. */
    boolean isRestored() throws IOException {
        if (isRestored == null) {
            List<Object> read = List.of("EPREAD", "PARTITIONS", 0, BEYOND_ANY_END);
            isRestored =
                    link.call(read, DIVERGED, "NOPERM") instanceof RespValue.Failed error
                            && error.code().equals(DIVERGED);
        }
        return isRestored;
    }
}
