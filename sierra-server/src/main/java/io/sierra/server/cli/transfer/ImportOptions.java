package io.sierra.server.cli.transfer;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for reading the lines of an import. */
final class ImportOptions {
    @Option(
            names = "--skip-bad",
            description = "Skip lines that are not valid events or that the server rejects.")
    private boolean skipBad;

    @Option(
            names = "--timestamps",
            paramLabel = "UNIT",
            converter = TimestampUnit.Converter.class,
            description =
                    "Unit of numeric timestamps: s, ms, us or ns. By default, the unit is ms, and a"
                            + " number that can only be seconds is rejected.")
    private @Nullable TimestampUnit timestampUnit;

    @Option(
            names = "--users",
            description = "Also import user accounts from lines of the system stream $users.")
    private boolean withUsers;

    @Option(
            names = "--erase",
            description =
                    "Also apply the file's StreamErased tombstones, which erase events. The streams"
                            + " must have the same versions as in the source store.")
    private boolean erases;

    @Option(
            names = "--source",
            paramLabel = "WORD",
            description =
                    "Source name from which the ids of lines without event_id are derived."
                        + " Identical lines from two sources become two events. Default: the file"
                        + " name.")
    private @Nullable String source;

    @Option(
            names = "--unfinished",
            paramLabel = "START|END",
            description =
                    "Where consumer groups and processors resume if they had unprocessed events in"
                            + " the source store. START delivers all events again. END skips the"
                            + " unprocessed events. Consumers that were caught up resume after the"
                            + " imported events.")
    private OldPositions.@Nullable Unfinished unfinished;

    @Option(
            names = "--renumber",
            description =
                    "Adjust snapshots whose streams get different versions during the import, as"
                            + " trimmed streams do. Without this option, such a file is rejected.")
    private boolean renumbers;

    @Option(
            names = "--append-older",
            description =
                    "Append to a trimmed stream even if the lines are not newer than the stream's"
                            + " oldest event. Such lines may have been imported before.")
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
