package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import io.sierra.tools.remote.SubMillisecondTimestampReader;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Rejects an export that the user's permissions would make incomplete. Scans omit unreadable
 * streams without an error, and users cannot list their own permissions, so this class asks for
 * streams that do not exist: the server answers {@code NOPERM} for those too.
 */
final class ExportPermissions {
    static final String AS_BACKUP_USER =
            "export as a user with the permissions of a backup (%R~* %R~$users +@read +@connection"
                    + " +ecut)";

    private static final String OR_READABLE_ONLY =
            "add --readable-only to export only what this user may read";

    /** A part of a stream id that only a wildcard matches. */
    private static final String UNLIKELY_TEXT = "q7-X_3.z";

    private final ReconnectingClient link;
    private final ExportFilter filter;
    private final boolean mayBackUp;

    /** A key of a partition that the export reads, because other partitions may be offline. */
    private final UUID probeKey;

    ExportPermissions(ReconnectingClient link, ExportFilter filter, int partitionId)
            throws IOException {
        this.link = link;
        this.filter = filter;
        this.mayBackUp = SubMillisecondTimestampReader.arePermitted(link);
        this.probeKey = SystemStreams.keyOfOrders(partitionId).toUuid();
    }

    /** Returns true if the user may read every stream, and the order within a millisecond. */
    boolean mayBackUp() {
        return mayBackUp;
    }

    /** Checks everything except the streams that {@code --stream} selects. */
    void requireSelection() throws IOException {
        ExportScope scope = filter.scope();
        if (scope.stream() == null && !mayReadSelectedStreams()) {
            reject(
                    "this user may not read all selected streams",
                    "select readable streams with --prefix, --tag or --stream");
        }
        if (filter.includesUsers() && !mayRead(SystemStreams.USERS)) {
            reject("this user may not read $users", AS_BACKUP_USER);
        }
        // The server checks permissions before it rejects the count.
        if (filter.includesDeadlines()
                && isDenied(
                        link.call(List.of("ELATERS", "COUNT", "none"), "NOPERM", "INVALIDARG"))) {
            reject(
                    "this user may not list pending deadlines",
                    "grant the permission +elaters, add --events-only");
        }
    }

    private boolean mayReadSelectedStreams() throws IOException {
        if (filter.selectsTombstonesByName()
                && filter.scope().includesSystemStream(Tombstone.STREAM)) {
            return mayRead(Tombstone.STREAM);
        }
        return mayReadAll(filter.scope().prefix());
    }

    /** Returns true if the user may read every stream with a prefix and the selected tag. */
    boolean mayReadAll(String prefix) throws IOException {
        if (mayBackUp) {
            return true;
        }
        ExportScope.Tag tag = filter.scope().tag();
        String tagText = tag == null ? "" : tag.text();
        // A pattern such as [^b]* excludes streams by their next character, and *-* excludes those
        // without a separator.
        Stream<String> endings =
                IntStream.rangeClosed('!', '~')
                        .mapToObj(Character::toString)
                        .flatMap(next ->
                                Stream.of(
                                        next + UNLIKELY_TEXT + tagText + UNLIKELY_TEXT,
                                        tagText + next));
        List<List<Object>> probes =
                Stream.concat(endings, Stream.of(tagText))
                        .map(prefix::concat)
                        .map(id -> StreamId.problemWith(id.getBytes(UTF_8)) == null ? id : prefix)
                        .filter(id -> StreamId.problemWith(id.getBytes(UTF_8)) == null)
                        .map(id -> probeOf(StreamId.of(id)))
                        .toList();
        return link.callAll(probes, "NOPERM").stream().noneMatch(ExportPermissions::isDenied);
    }

    boolean mayRead(StreamId stream) throws IOException {
        return mayBackUp || !isDenied(link.call(probeOf(stream), "NOPERM"));
    }

    private List<Object> probeOf(StreamId stream) {
        boolean hasTag = PartitionKeyRule.TAG.fixesKeyOf(stream);
        return new StreamRef(stream.toString(), hasTag ? null : probeKey).command("ESVER");
    }

    static boolean isDenied(RespValue reply) {
        return reply instanceof RespValue.Failed error && error.code().equals("NOPERM");
    }

    /** Ends the export, unless the user has asked for only the readable part. */
    void reject(String cause, String remedy) {
        if (!filter.isReadableOnly()) {
            throw new CommandFailedException(
                    "the export could be incomplete, because %s: %s, or %s"
                            .formatted(cause, remedy, OR_READABLE_ONLY));
        }
    }
}
