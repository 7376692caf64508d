package io.sierra.server.cli.transfer;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for reading the lines of an import. */
final class ImportOptions {
    @Option(
            names = "--skip-bad",
            description = "Goes on after lines that are no events or that the server refuses.")
    private boolean skipBad;

    @Option(
            names = "--timestamps",
            paramLabel = "UNIT",
            converter = TimestampUnit.Converter.class,
            description =
                    "What timestamps count that are numbers: s, ms, us or ns. If not set, they are"
                            + " milliseconds, and a number that can only be seconds is refused.")
    private @Nullable TimestampUnit timestampUnit;

    @Option(
            names = "--users",
            description = "Also sets the users that the file has, as lines of the stream $users.")
    private boolean withUsers;

    @Option(
            names = "--erase",
            description =
                    "Also erases the events that were erased where the file is from, as its lines"
                            + " StreamErased tell. Streams must have the same versions here.")
    private boolean erases;

    @Option(
            names = "--source",
            paramLabel = "WORD",
            description =
                    "Where lines without event_id are from; the file's name if not set. Equal lines"
                            + " of two sources are two events.")
    private @Nullable String source;

    @Option(
            names = "--unfinished",
            paramLabel = "START|END",
            description =
                    "Where groups and processors begin that had events left to handle where the"
                            + " file is from: START, so that all events come again, or END, so that"
                            + " those never come. Others go on behind the imported events.")
    private OldPositions.@Nullable Unfinished unfinished;

    @Option(
            names = "--renumber",
            description =
                    "Adjusts snapshots if their streams get other versions here, as trimmed streams"
                            + " do. Without it such a file is refused.")
    private boolean renumbers;

    @Option(
            names = "--append-older",
            description =
                    "Appends to a stream that has lost events even if its lines are not newer than"
                            + " its oldest event, and so may have been imported before.")
    private boolean appendsOlder;

    /** Whether to adjust snapshots to the new versions of their streams. */
    boolean renumbers() {
        return renumbers;
    }

    /** Whether to append lines that may have been imported before and expired. */
    boolean appendsOlder() {
        return appendsOlder;
    }

    /** Whether to continue after a line that is not valid or that the server refuses. */
    boolean skipsBad() {
        return skipBad;
    }

    /** The unit of timestamps, as in {@link EventLineReader#read}. */
    @Nullable TimestampUnit timestampUnit() {
        return timestampUnit;
    }

    /** Whether to import events of the stream of the users. */
    boolean takesUsers() {
        return withUsers;
    }

    /** Whether to carry out orders to erase events. */
    boolean erases() {
        return erases;
    }

    /** Where groups and processors begin that had events left; null if that was not said. */
    OldPositions.@Nullable Unfinished unfinished() {
        return unfinished;
    }

    @Nullable String source() {
        return source;
    }
}
