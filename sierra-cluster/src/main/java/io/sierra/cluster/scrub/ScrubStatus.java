package io.sierra.cluster.scrub;

/**
 * The status of the scrub, the background task that rereads the segment files to find corruption.
 *
 * @param state {@code off}, {@code running}, {@code waiting}, or {@code failed} until the next pass
 * @param readBytes bytes read in the current or last pass
 * @param plannedBytes size of that pass, as estimated at its start
 * @param passes passes completed since startup
 * @param lastEndMillis end of the last pass, since the Unix epoch; 0 if none has ended
 * @param findings number of distinct problems found since startup
 * @param lastFinding the latest problem, or why the last pass failed; otherwise empty
 */
public record ScrubStatus(
        String state,
        long readBytes,
        long plannedBytes,
        long passes,
        long lastEndMillis,
        long findings,
        String lastFinding) {
    /** Status of a node that does not scrub. */
    public static final ScrubStatus OFF = new ScrubStatus("off", 0, 0, 0, 0, 0, "");

    static final ScrubStatus WAITING = new ScrubStatus("waiting", 0, 0, 0, 0, 0, "");

    ScrubStatus withPassStarted(long planned) {
        return new ScrubStatus("running", 0, planned, passes, lastEndMillis, findings, lastFinding);
    }

    ScrubStatus withBytesRead(long lengthBytes) {
        return new ScrubStatus(
                state,
                readBytes + lengthBytes,
                plannedBytes,
                passes,
                lastEndMillis,
                findings,
                lastFinding);
    }

    ScrubStatus withFindings(long count, String newest) {
        return new ScrubStatus(
                state, readBytes, plannedBytes, passes, lastEndMillis, count, newest);
    }

    ScrubStatus withPassEnded(String endState, long endMillis, String finding) {
        return new ScrubStatus(
                endState, readBytes, plannedBytes, passes + 1, endMillis, findings, finding);
    }
}
