package io.sierra.tools.store;

import io.sierra.backup.RestoreProblem;
import io.sierra.server.text.ControlCharacters;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Derives the messages, the suggested commands and the exit code from the problems of a restore.
 *
 * @param selection the options that select the recovery point, each after a space
 * @param flags the options that every suggested restore keeps, each after a space
 * @param needsAllTombstones true if unreadable tombstones make the restore fail
 */
record RestoreReport(
        String target,
        Path directory,
        String selection,
        String flags,
        boolean salvages,
        boolean needsAllTombstones) {

    /** Returns the error of a restore that has created no store. */
    IOException failure(List<RestoreProblem> problems) {
        return new IOException(
                problems.stream().map(this::describe).collect(Collectors.joining("\n")));
    }

    /** Prints the problems of a restored store, and returns the exit code. */
    int print(List<RestoreProblem> problems, PrintWriter err) {
        problems.forEach(
                problem -> err.println(ControlCharacters.escapeEachLine(describe(problem))));
        return problems.stream().anyMatch(this::fails) ? 1 : 0;
    }

    private boolean fails(RestoreProblem problem) {
        return needsAllTombstones || !(problem instanceof RestoreProblem.UnreadableTombstones);
    }

    private String describe(RestoreProblem problem) {
        return switch (problem) {
            case RestoreProblem.UnusableBackup(String reason) -> reason;
            case RestoreProblem.BrokenChain chain ->
                    "%s\nto restore that recovery point, run:\n  %s"
                            .formatted(
                                    chain.reason(),
                                    selecting("--to-time " + chain.reached(), directory));
            case RestoreProblem.OnlyOlderBackup(String id, String end) ->
                    "the events that were stored after %s are missing from the newest intact backup; to restore that backup, run:\n  %s"
                            .formatted(end, selecting("--backup " + id, directory));
            case RestoreProblem.NeedsSalvage(String id) ->
                    "to restore all events except those in the missing or corrupt parts of backup %s, run:\n  %s"
                            .formatted(id, command(selection + " --salvage", directory));
            case RestoreProblem.NoIntactBackup _ ->
                    "the target has no intact backup up to that time";
            case RestoreProblem.FutureRecoveryPoint(String reason) -> "sierradb: " + reason;
            case RestoreProblem.CorruptSegment(String reason) -> "corrupt: " + reason;
            case RestoreProblem.UnreadableTombstones(String reason) ->
                    "corrupt: " + ControlCharacters.escape(reason);
            case RestoreProblem.OfflinePartition(int id, String reason) ->
                    "partition %d is offline: %s".formatted(id, reason);
            case RestoreProblem.UnacceptedLoss _ ->
                    "to list the lost events, run this command, and add --yes to bring their partitions online without them:\n  sierradb repair --accept-loss --dir %s"
                            .formatted(ShellQuoting.of(directory));
            case RestoreProblem.EarlyEnd(int id, long end) ->
                    "sierradb: partition %d ends early: the backup could not read its events from sequence %d on"
                            .formatted(id, end);
            case RestoreProblem.UnknownEarlyEnds(String reason, boolean isLater) ->
                    "sierradb: " + reason + (isLater ? ": repeat the recent erasures" : "");
            case RestoreProblem.LongerEarlierPoint(String option) ->
                    "sierradb: an earlier recovery point has more events of a partition that ends early, but lacks the newer events of the other partitions; to restore it, run:\n  %s"
                            .formatted(selecting(option, Path.of(directory + "-earlier")));
            case RestoreProblem.LaggingErasures(int id) ->
                    "sierradb: later erasures in partition %d may be missing, because the newest backup could not read all of that partition: repeat those erasures"
                            .formatted(id);
        };
    }

    private String selecting(String option, Path into) {
        return command(" " + option + (salvages ? " --salvage" : ""), into);
    }

    private String command(String options, Path into) {
        return "sierradb restore %s%s%s --dir %s"
                .formatted(ShellQuoting.of(target), options, flags, ShellQuoting.of(into));
    }
}
