package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.storage.erase.SnapshotStreamNaming;
import org.jspecify.annotations.Nullable;

/**
 * Decides which retention policies and streams a user may see, so that a listing reveals no stream
 * that the user cannot read. A null user is unrestricted.
 */
public record PolicyVisibility(@Nullable User user) {
    public boolean mayRead(StreamId stream) {
        return user == null || user.mayRead(stream);
    }

    /** Returns true if the user may read every stream under a pattern, including snapshots. */
    public boolean mayReadAllMatching(String pattern) {
        if (pattern.endsWith("*")) {
            return user == null || user.mayReadAllWithPrefix(prefixOf(pattern));
        }
        StreamId stream = StreamId.of(pattern);
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(stream);
        return mayRead(stream) && (snapshots == null || mayRead(snapshots));
    }

    /**
     * Returns true if the user may see a policy's pattern: it covers readable streams and reveals
     * no other name. An overlap is not enough, because {@code *-public} overlaps every prefix.
     */
    public boolean mayViewPattern(String pattern) {
        if (!pattern.endsWith("*")) {
            return mayRead(StreamId.of(pattern));
        }
        return user == null
                || user.mayReadAllWithPrefix(prefixOf(pattern))
                || user.hasReadPatternUnder(prefixOf(pattern));
    }

    private static byte[] prefixOf(String pattern) {
        return pattern.substring(0, pattern.length() - 1).getBytes(UTF_8);
    }
}
