package io.sierra.tools.imports;

import io.sierra.protocol.argument.TimestampUnit;
import io.sierra.tools.format.DateNormalizer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ImportFormat;
import io.sierra.tools.format.ImportParsingOptions;
import io.sierra.tools.format.ImportValueOptions;
import io.sierra.tools.format.TimestampParser;
import io.sierra.tools.remote.StreamRef;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command-line options of {@code sierradb import} that control how the file is parsed and which
 * of its lines are stored.
 */
public final class ImportOptions {
    @Option(
            names = "--skip-bad",
            description = "Skip lines that are not valid events or that the server rejects.")
    private boolean skipBad;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "Format of the file: jsonl, json (one array), csv, or mysql (CSV with backslash"
                            + " escapes). By default, the format is detected.")
    private @Nullable ImportFormat format;

    @Option(
            names = "--map",
            paramLabel = "FIELD=COLUMN",
            split = ",",
            description = "Read fields from columns with other names, and ignore unknown columns.")
    private Map<String, String> columns = new LinkedHashMap<>();

    @Option(
            names = "--timezone",
            paramLabel = "ZONE",
            description = "Zone of times without an offset, such as UTC or Europe/Berlin.")
    private @Nullable ZoneId zone;

    @Option(
            names = "--bytea",
            paramLabel = "decode|keep",
            description =
                    "Whether to decode payloads and metadata in the hexadecimal format of"
                            + " PostgreSQL. Default: decode, but reject them in JSON Lines without"
                            + " --map.")
    private ImportParsingOptions.@Nullable Bytea bytea;

    @Option(
            names = "--ignore-versions",
            description =
                    "Append in the order of the file, even if the versions or times contradict"
                            + " that order or the stored events.")
    private boolean ignoresVersions;

    @Option(
            names = "--timestamps",
            paramLabel = "UNIT",
            converter = TimestampParser.UnitConverter.class,
            description =
                    "Unit of numeric timestamps: s, ms, us or ns. By default, the unit is ms. A"
                            + " number must give a year from 1980 on, unless you pass ms.")
    private @Nullable TimestampUnit timestampUnit;

    @Mixin private ImportValueOptions values = new ImportValueOptions();

    @Option(
            names = "--users",
            description = "Also import user accounts from lines of the system stream $users.")
    private boolean withUsers;

    @Option(
            names = "--erase",
            description =
                    "Permanently erase the events of the store that the file shows as erased."
                            + " Events that only have the same versions are not affected.")
    private boolean erases;

    @Option(
            names = "--source",
            paramLabel = "WORD",
            description =
                    "Name of the file's source, from which the ids of lines without event_id are"
                            + " derived. Identical lines from two sources become two events,"
                            + " unless they have versions.")
    private @Nullable String source;

    @Option(
            names = "--unfinished",
            paramLabel = "START|END",
            description =
                    "Where consumer groups and processors resume if they had unprocessed events in"
                            + " the source store. START delivers all events again. END skips the"
                            + " unprocessed events. Consumers that were caught up resume after the"
                            + " imported events.")
    private CheckpointImporter.@Nullable ResumePosition unfinished;

    @Option(
            names = "--renumber",
            description =
                    "Accept new versions for streams whose earlier events are not in the file,"
                            + " such as trimmed streams, and adjust their snapshots.")
    private boolean renumbers;

    @Option(
            names = "--append-older",
            description =
                    "Append to a trimmed stream even if the lines are not newer than the stream's"
                        + " oldest event. Such lines may have been imported before. Also set"
                        + " deadlines that this store may have canceled since an earlier import.")
    private boolean appendsOlder;

    @Option(
            names = "--keep-deleted",
            description =
                    "Keep the events, deadlines and consumer groups that the source store has"
                        + " deleted, erased or canceled since an earlier import. With --erase, keep"
                        + " the events that the file cannot prove to be erased.")
    private boolean keepsDeleted;

    @Option(
            names = "--without-policies",
            description =
                    "Import although this store lacks the retention policies of the exported store,"
                            + " and print the commands that set them.")
    private boolean withoutPolicies;

    @Option(
            names = "--without-groups",
            description =
                    "Import although this store lacks the Redis Streams groups of the exported"
                            + " store, and print the commands that create them.")
    private boolean withoutGroups;

    boolean withoutPolicies() {
        return withoutPolicies;
    }

    boolean withoutGroups() {
        return withoutGroups;
    }

    boolean renumbers() {
        return renumbers;
    }

    boolean keepsDeleted() {
        return keepsDeleted;
    }

    boolean appendsOlder() {
        return appendsOlder;
    }

    boolean skipsBad() {
        return skipBad;
    }

    /** Returns the format of the file, or null to detect it. */
    @Nullable ImportFormat format() {
        return format;
    }

    boolean hasValidMap() {
        return ImportParsingOptions.MAPPABLE.containsAll(fieldsByColumn().values())
                && Set.copyOf(fieldsByColumn().values()).size() == columns.size();
    }

    private Map<String, String> fieldsByColumn() {
        Map<String, String> fields =
                new TreeMap<>(
                        Comparator.comparing(
                                (String column) -> column.replace(' ', '_'),
                                String.CASE_INSENSITIVE_ORDER));
        columns.forEach((field, column) -> fields.put(column, field.toLowerCase(Locale.ROOT)));
        return fields;
    }

    ImportParsingOptions syntaxOf(ImportFormat actual, DateNormalizer dates) {
        boolean isTable = actual != ImportFormat.JSONL || !columns.isEmpty();
        return new ImportParsingOptions(
                timestampUnit,
                zone,
                fieldsByColumn(),
                bytea == null && isTable ? ImportParsingOptions.Bytea.DECODE : bytea,
                isTable,
                /* isCsv= */ actual == ImportFormat.CSV || actual == ImportFormat.MYSQL,
                dates,
                values,
                new ConcurrentHashMap<>());
    }

    boolean ignoresVersions() {
        return ignoresVersions;
    }

    /** Returns true if the line's version must follow the earlier versions of its stream. */
    boolean checksVersionOf(EventLine line) {
        return line.streamVersion() >= 0 && checksOrderOf(line);
    }

    /** Returns true if only its time, if any, shows where the line belongs in its stream. */
    boolean checksTimeOf(EventLine line) {
        return line.streamVersion() < 0 && checksOrderOf(line);
    }

    /** The store writes and trims its system streams and snapshots itself. */
    private boolean checksOrderOf(EventLine line) {
        return !ignoresVersions
                && (!line.isExported() || StreamRef.hasApplicationEvents(line.stream()));
    }

    /** Returns true if, without an event id, only its contents tell the line from other events. */
    boolean isAnonymous(EventLine line) {
        return source == null && line.streamVersion() < 0 && line.timestampMillis() == null;
    }

    boolean includesUsers() {
        return withUsers;
    }

    boolean erases() {
        return erases;
    }

    /** Returns where consumers with unprocessed events resume, or null if unspecified. */
    CheckpointImporter.@Nullable ResumePosition unfinished() {
        return unfinished;
    }

    @Nullable String source() {
        return source;
    }
}
