package io.sierra.storage.archive;

/**
 * How much of a store is where. Lengths are those of segments' files, without indexes.
 *
 * @param directory that segments are moved to; empty if none is set
 * @param localSegments in the store's directory, the open ones included; 0 if no archive {@link
 *     #isUsed}
 * @param dueSegments those of them that are old enough and wait to be moved, or for the end of
 *     their grace period
 * @param problem reason why the archive is not there or takes no more; empty if there is none
 */
public record ArchiveStatus(
        String directory,
        int archivedSegments,
        long archivedBytes,
        int localSegments,
        long localBytes,
        int dueSegments,
        String problem) {
    /** Status of a store without an archive. */
    public static final ArchiveStatus OFF = new ArchiveStatus("", 0, 0, 0, 0, 0, "");

    /** Whether segments are in an archive, or are to go there. */
    public boolean isUsed() {
        return !directory.isEmpty() || archivedSegments > 0;
    }

    /** {@code failing}, {@code off}, {@code moving} or {@code ok}. */
    public String state() {
        if (!problem.isEmpty()) {
            return "failing";
        }
        return directory.isEmpty() ? "off" : dueSegments > 0 ? "moving" : "ok";
    }

    ArchiveStatus with(String newProblem) {
        return new ArchiveStatus(
                directory,
                archivedSegments,
                archivedBytes,
                localSegments,
                localBytes,
                dueSegments,
                newProblem);
    }

    ArchiveStatus withDue(int segments) {
        return new ArchiveStatus(
                directory,
                archivedSegments,
                archivedBytes,
                localSegments,
                localBytes,
                segments,
                problem);
    }

    /** The status after one of the due segments has gone. */
    ArchiveStatus afterMove(long lengthBytes) {
        return new ArchiveStatus(
                directory,
                archivedSegments + 1,
                archivedBytes + lengthBytes,
                localSegments - 1,
                localBytes - lengthBytes,
                dueSegments - 1,
                problem);
    }
}
