package io.sierra.server.groups;

import io.sierra.protocol.id.StreamId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * The reasons of the rejections that this node has received. A reason may quote personal data, so
 * it is never stored: an erasure would not reach its copies in old states, backups and exports.
 * Thread-safe.
 */
final class RejectionReasons {
    private static final int MAX_GROUPS = 100;

    /** By group stream, in the order of the groups' latest rejections. */
    private final SequencedMap<StreamId, Map<String, String>> groups = new LinkedHashMap<>();

    /** Adds reasons, and forgets the group's earlier reasons whose keys are not in {@code kept}. */
    synchronized void add(StreamId group, Map<String, String> added, Set<String> kept) {
        Map<String, String> reasons = new HashMap<>(of(group));
        reasons.keySet().retainAll(kept);
        reasons.putAll(added);
        groups.putLast(group, Map.copyOf(reasons));
        if (groups.size() > MAX_GROUPS) {
            groups.pollFirstEntry();
        }
    }

    /** Returns the reasons of a group by {@link RejectionNote#keyOf}. */
    synchronized Map<String, String> of(StreamId group) {
        return groups.getOrDefault(group, Map.of());
    }
}
