package io.sierra.storage.read;

/**
 * Bounds the work that partition scans spend on expired events. A <i>step</i> passes one expired
 * event, one marker frame, or one range that an index lets the scan jump over.
 *
 * <p>Once the budget is spent, a scan <i>pauses</i> in its next run of {@link #MIN_RUN} steps, but
 * never within a transaction: it returns the sequence at which to continue, perhaps without having
 * visited an event. So several scans can share a budget, and each of them still advances.
 *
 * <p>A scan pauses only if its {@link ScanSkipPolicy} has a budget. Not thread-safe.
 */
public final class ScanSkipBudget {
    /** The steps of one page, or of one turn on a shared thread. */
    public static final int SLICE_STEPS = ScanRange.MAX_LOOKED_AT;

    /** A shorter run costs about as much as the event that follows the run. */
    public static final int MIN_RUN = 16;

    private long stepsLeft;

    public ScanSkipBudget() {
        this(SLICE_STEPS);
    }

    public ScanSkipBudget(long steps) {
        this.stepsLeft = steps;
    }

    /**
     * Returns true if another node's scan, which was not stopped by an event, has paused.
     *
     * @param afterLastEvent the sequence after the last visited event, or else the scan's start
     * @param next the result of the scan
     */
    public static boolean hasRemoteScanPaused(long afterLastEvent, long next) {
        return next != ScanRange.NO_MORE && Math.abs(next - afterLastEvent) >= MIN_RUN;
    }

    /** Charges one step, which is step number {@code run} of its run; returns true to pause. */
    public boolean consumeStep(long run) {
        stepsLeft--;
        return isExhausted() && run >= MIN_RUN;
    }

    /** Charges a scan that has paused on another node. */
    public void exhaust() {
        stepsLeft = 0;
    }

    public boolean isExhausted() {
        return stepsLeft <= 0;
    }
}
