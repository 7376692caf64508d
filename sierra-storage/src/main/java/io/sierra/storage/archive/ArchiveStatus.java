package io.sierra.storage.archive;

/**
 * Cold storage statistics of a store. Sizes count segment files and exclude indexes.
 *
 * @param directory the cold storage directory; empty if none is set
 * @param localSegments segments in the store's directory, including the open segments; 0 unless
 *     {@link #isUsed}
 * @param dueSegments local segments that are old enough, and wait to be moved or for their grace
 *     period to end
 * @param problem why cold storage is unavailable or accepts no more segments; empty if healthy
 */
public record ArchiveStatus(
        String directory,
        int archivedSegments,
        long archivedBytes,
        int localSegments,
        long localBytes,
        int dueSegments,
        String problem) {
    public static final ArchiveStatus OFF = new ArchiveStatus("", 0, 0, 0, 0, 0, "");

    /** Returns true if cold storage is configured or already holds segments. */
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

    public ArchiveStatus withProblem(String newProblem) {
        return new ArchiveStatus(
                directory,
                archivedSegments,
                archivedBytes,
                localSegments,
                localBytes,
                dueSegments,
                newProblem);
    }

    public ArchiveStatus withDueSegments(int segments) {
        return new ArchiveStatus(
                directory,
                archivedSegments,
                archivedBytes,
                localSegments,
                localBytes,
                segments,
                problem);
    }

    /**
     * Returns the status after one due segment has moved, possibly compressed since it was counted.
     */
    public ArchiveStatus afterMove(long countedBytes, long lengthBytes) {
        return new ArchiveStatus(
                directory,
                archivedSegments + 1,
                archivedBytes + lengthBytes,
                localSegments - 1,
                localBytes - countedBytes,
                dueSegments - 1,
                problem);
    }
}
