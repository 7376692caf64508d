package io.sierra.server.cli.transfer;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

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
    private CheckpointImporter.@Nullable ResumePosition unfinished;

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

    boolean renumbers() {
        return renumbers;
    }

    boolean appendsOlder() {
        return appendsOlder;
    }

    boolean skipsBad() {
        return skipBad;
    }

    /** Returns the unit of numeric timestamps, or null if the user specified none. */
    @Nullable TimestampUnit timestampUnit() {
        return timestampUnit;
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
