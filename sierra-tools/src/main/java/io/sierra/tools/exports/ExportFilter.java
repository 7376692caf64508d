package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.server.state.UserAccountStream;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.format.TimestampParser;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The filter options of {@code export}. An event is exported if it matches all of them. */
final class ExportFilter {
    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "Export only streams whose id starts with TEXT.")
    private String prefix = "";

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "Export only events with this name.")
    private @Nullable String name;

    @Option(
            names = "--contains",
            paramLabel = "TEXT",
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
                    "Export only application events: no snapshots, erased events, deadlines or"
                            + " system streams. Speeds up a time range, and --name in a store"
                            + " with deadlines.")
    private boolean isForApplicationEvents;

    @Option(
            names = "--tilde-streams",
            description =
                    "With --events-only or --contains, also export the streams whose id ends with"
                            + " a tilde, except for their events named Snapshot.")
    private boolean withTildeStreams;

    private final SkippedSnapshotStreamWarning skippedTildeStreams =
            new SkippedSnapshotStreamWarning();
    private long skippedUserEvents;
    private boolean hasStreamOption;

    /** Records that {@code --stream} was given, so a consumer group's stream may be exported. */
    void onNamedStream() {
        hasStreamOption = true;
    }

    boolean isForApplicationEvents() {
        return isForApplicationEvents || text != null;
    }

    /** Returns false for an export of only application events, or of only tombstones. */
    boolean includesDeadlines() {
        return !isForApplicationEvents() && !Tombstone.EVENT_NAME.equals(name);
    }

    String prefix() {
        return prefix;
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

    /** Returns true if {@code --from-time} is not before {@code --to-time}. */
    boolean isEmptyRange() {
        return firstMillis >= endMillis;
    }

    /** Checks every option but {@code --contains}, which the server applies. */
    boolean matches(RespValue.Dictionary event) throws IOException {
        long timestampMillis = event.number("timestamp");
        boolean isMatch =
                firstMillis <= timestampMillis
                        && timestampMillis < endMillis
                        && (name == null || name.equals(event.text("event_name")))
                        && event.text("stream_id").startsWith(prefix);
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
            if (UserAccountStream.isLoginRecord(event.text("event_name"))) {
                return false; // the settings of the target decide whether it requires a login
            }
            skippedUserEvents += withUsers ? 0 : 1;
            return withUsers;
        }
        return hasStreamOption || Reader.EXPORT.omits(prefix);
    }

    /** Returns true for an application's event, and records the skipped streams to report. */
    private boolean acceptApplicationEvent(String stream, String eventName) {
        if (SystemStreamKind.of(stream) != null
                || eventName.equals(Tombstone.ERASED_NAME)
                || SnapshotStreams.isSnapshot(stream, eventName)) {
            return false;
        }
        if (SnapshotStreams.isSnapshotStream(stream) && !withTildeStreams) {
            skippedTildeStreams.addEventOf(stream);
            return false;
        }
        return true;
    }

    SkippedSnapshotStreamWarning skippedTildeStreams() {
        return skippedTildeStreams;
    }

    /** Returns the number of matching {@code $users} events that were omitted. */
    long skippedUserEvents() {
        return skippedUserEvents;
    }
}
