package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ExportedStreamGroups;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamGroupProgress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares the Redis Streams groups of an exported store with those of the target. Two groups are
 * equal if the same entry is the first that they have not processed.
 */
final class StreamGroupComparison {
    /**
     * The commands that give the target the source's groups.
     *
     * @param commands for the groups that differ
     * @param afterImport for the groups whose position was already set, but names an entry that is
     *     not stored yet. The server resolves such a position to the current end of the stream
     */
    record Result(List<String> commands, List<String> afterImport) {}

    private final Map<String, ExportedStreamGroups> byStream = new TreeMap<>();

    void add(EventLine line) throws IOException {
        byStream.put(ExportedStreamGroups.streamOf(line), ExportedStreamGroups.of(line));
    }

    Result compare(ReconnectingClient link) throws IOException {
        Result result = new Result(new ArrayList<>(), new ArrayList<>());
        for (Map.Entry<String, ExportedStreamGroups> exported : byStream.entrySet()) {
            String stream = exported.getKey();
            StreamBounds bounds = StreamGroupProgress.boundsOf(stream, link);
            Map<String, StreamGroupProgress> target = groupsOf(stream, bounds, link);
            for (ExportedStreamGroups.Group group : exported.getValue().groups()) {
                compare(stream, group, target.remove(group.name()), bounds, link, result);
            }
            for (String name : target.keySet()) {
                result.commands().add(xgroup("DESTROY", stream, name));
            }
        }
        return result;
    }

    /** Returns no groups if the user may not read them. */
    private static Map<String, StreamGroupProgress> groupsOf(
            String stream, StreamBounds bounds, ReconnectingClient link) throws IOException {
        Map<String, StreamGroupProgress> groups = new TreeMap<>();
        try {
            StreamGroupProgress.of(stream, bounds, link)
                    .forEach(group -> groups.put(group.name(), group));
        } catch (RespValue.RefusedException e) {
            if (!String.valueOf(e.getMessage()).startsWith("NOPERM")) {
                throw e;
            }
        }
        return groups;
    }

    private static void compare(
            String stream,
            ExportedStreamGroups.Group group,
            @Nullable StreamGroupProgress existing,
            StreamBounds bounds,
            ReconnectingClient link,
            Result result)
            throws IOException {
        RespValue.Dictionary stored = storedEntry(stream, group, link);
        String id =
                stored == null
                        ? group.afterId()
                        : stored.number("timestamp") + "-" + stored.number("stream_version");
        String create = xgroup("CREATE", stream, group.name(), id, "MKSTREAM");
        if (existing == null) {
            result.commands().add(create);
        } else if (stored == null
                && group.afterEventId() != null
                && existing.lastDeliveredId().equals(id)) {
            result.afterImport().add(xgroup("SETID", stream, group.name(), id));
        } else if (!isAtPosition(existing, group, stored, bounds)) {
            // XGROUP SETID would keep the pending entries of the target.
            result.commands().add(xgroup("DESTROY", stream, group.name()));
            result.commands().add(create);
        }
    }

    private static String xgroup(Object... arguments) {
        return "XGROUP " + RedisCliCommand.of(List.of(arguments));
    }

    private static boolean isAtPosition(
            StreamGroupProgress existing,
            ExportedStreamGroups.Group group,
            RespValue.@Nullable Dictionary stored,
            StreamBounds bounds)
            throws IOException {
        return stored == null
                ? group.afterEventId() == null && existing.firstOpen() <= bounds.first()
                : existing.firstOpen() == stored.number("stream_version") + 1;
    }

    /** Returns the target's copy of the entry after which a group continues, or null. */
    private static RespValue.@Nullable Dictionary storedEntry(
            String stream, ExportedStreamGroups.Group group, ReconnectingClient link)
            throws IOException {
        return group.afterEventId() != null
                        && link.call(List.of("EGET", group.afterEventId()), "NOPERM")
                                instanceof RespValue.Dictionary event
                        && event.text("stream_id").equals(stream)
                ? event
                : null;
    }
}
