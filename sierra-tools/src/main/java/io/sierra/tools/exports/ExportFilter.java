package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.state.UserAccountStream;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.TimestampParser;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The filter options of {@code export}. An event is exported if it matches all of them. */
final class ExportFilter {
    @Mixin private ExportScope scope = new ExportScope();

    @Option(
            names = "--name",
            paramLabel = "NAME",
            converter = ExportScope.NonEmptyConverter.class,
            description = "Export only events with this name.")
    private @Nullable String name;

    @Option(
            names = "--contains",
            paramLabel = "TEXT",
            converter = ExportScope.NonEmptyConverter.class,
            description =
                    "Export only events whose payload, metadata, name, stream id or event id"
                            + " contains TEXT, ignoring case. Implies --events-only.")
    private @Nullable String text;

    @Option(
            names = "--from-time",
            paramLabel = "TIME",
            converter = TimestampParser.Converter.class,
            description =
                    "Export only events at or after TIME. Write TIME as 2024-05-06,"
                            + " 2024-05-06T07:08:09Z, 2024-05-06T09:08+02:00 or Unix milliseconds.")
    private long firstMillis;

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            converter = TimestampParser.Converter.class,
            description = "Export only events before TIME.")
    private long endMillis = Long.MAX_VALUE;

    @Option(
            names = "--users",
            description = "Also export the system stream $users, which contains the user accounts.")
    private boolean withUsers;

    @Option(
            names = "--events-only",
            description =
                    "Export only application events: no snapshots, erased events, deadlines, groups"
                        + " or system streams. Speeds up a time range, and --name in a store with"
                        + " deadlines.")
    private boolean isForApplicationEvents;

    @Option(
            names = "--tilde-streams",
            description =
                    "With --events-only or --contains, also export the streams whose id ends with"
                            + " a tilde, except for their events named Snapshot.")
    private boolean withTildeStreams;

    @Option(
            names = "--without-tilde-streams",
            description =
                    "With --events-only or --contains, omit all events of the streams whose id ends"
                            + " with a tilde, even if they are not named Snapshot.")
    private boolean withoutTildeStreams;

    @Option(
            names = "--readable-only",
            description =
                    "Export what the user may read, even if permissions hide selected streams,"
                            + " deadlines, groups or the order within a millisecond.")
    private boolean isReadableOnly;

    private long skippedUserEvents;

    /** Returns why the options cannot be combined, or null. */
    @Nullable String conflict() {
        if (firstMillis >= endMillis) {
            return "--to-time must be after --from-time";
        }
        if (withTildeStreams && withoutTildeStreams) {
            return "--tilde-streams cannot be combined with --without-tilde-streams";
        }
        if (withUsers
                && (isForApplicationEvents() || !scope.includesSystemStream(SystemStreams.USERS))) {
            return "--users cannot be combined with filters that exclude the stream $users";
        }
        String named = scope.stream() == null ? scope.prefix() : scope.stream().toString();
        if (!withUsers && named.equals(SystemStreams.USERS.toString())) {
            return "the stream $users defines users: add --users to export it";
        }
        if (isForApplicationEvents() && SystemStreamKind.of(named) != null) {
            return "--events-only and --contains exclude the system stream " + named;
        }
        return scope.conflict();
    }

    ExportScope scope() {
        return scope;
    }

    boolean isReadableOnly() {
        return isReadableOnly;
    }

    boolean includesUsers() {
        return withUsers;
    }

    /** Returns true unless an option selects events by their name, contents or time. */
    boolean selectsWholeStreams() {
        return name == null && text == null && firstMillis <= 0 && endMillis == Long.MAX_VALUE;
    }

    /** Returns true if the export has all that belongs to its streams, including their groups. */
    boolean copiesStreams() {
        return selectsWholeStreams() && !isForApplicationEvents();
    }

    boolean selectsTombstonesByName() {
        return name != null && SystemStreamKind.ERASED.eventNames().contains(name);
    }

    boolean isForApplicationEvents() {
        return isForApplicationEvents || text != null;
    }

    /** Returns false for an export of only application events, or of only tombstones. */
    boolean includesDeadlines() {
        return !isForApplicationEvents() && !Tombstone.EVENT_NAME.equals(name);
    }

    @Nullable String name() {
        return name;
    }

    @Nullable String text() {
        return text;
    }

    long firstMillis() {
        return firstMillis;
    }

    long endMillis() {
        return endMillis;
    }

    /** Checks every option but {@code --contains}, which the server applies. */
    boolean matches(RespValue.Dictionary event) throws IOException {
        long timestampMillis = event.number("timestamp");
        boolean isMatch =
                firstMillis <= timestampMillis
                        && timestampMillis < endMillis
                        && (name == null || name.equals(event.text("event_name")))
                        && scope.includesScanned(event);
        if (isForApplicationEvents()) {
            return isMatch
                    && acceptApplicationEvent(event.text("stream_id"), event.text("event_name"));
        }
        SystemStreamKind kind = SystemStreamKind.ofReserved(event.text("stream_id"));
        // DeadlineExporter has already separated the records from an application's events.
        if (!isMatch || !Reader.EXPORT.omits(kind)) {
            return isMatch;
        }
        if (kind == SystemStreamKind.USERS) {
            if (UserAccountStream.isNodeSettingsEvent(event.text("event_name"))) {
                return false; // the settings of the target decide whether it requires a login
            }
            skippedUserEvents += withUsers ? 0 : 1;
            return withUsers;
        }
        return scope.stream() != null || Reader.EXPORT.omits(scope.prefix());
    }

    /** Returns true for an application's event. Throws for an event that may be a snapshot. */
    private boolean acceptApplicationEvent(String stream, String eventName) {
        if (SystemStreamKind.of(stream) != null
                || eventName.equals(Tombstone.ERASED_NAME)
                || SnapshotStreams.isSnapshot(stream, eventName)) {
            return false;
        }
        if (withTildeStreams || !SnapshotStreams.isSnapshotStream(stream)) {
            return true;
        }
        if (withoutTildeStreams) {
            return false;
        }
        throw new CommandFailedException(
                "stream '%s' ends with ~ like a snapshot stream, but has an event that is not named Snapshot: add --tilde-streams to export such events, or --without-tilde-streams to omit them"
                        .formatted(stream));
    }

    /** Returns the number of matching {@code $users} events that were omitted. */
    long skippedUserEvents() {
        return skippedUserEvents;
    }
}
