package io.sierra.client.internal.subscription;

import io.sierra.client.internal.request.ScanTarget;
import java.io.IOException;

/** Inspects the positions that a subscription passes without an event, which may have expired. */
public interface GapCheck {
    /** Accepts every gap. */
    GapCheck NONE = (log, start, end, batch) -> {};

    /**
     * Checks the sequences or versions from {@code start} to before {@code end}. An unchecked
     * exception ends the subscription.
     *
     * @param batch see {@link SubscriptionRunner#batch}
     * @throws IOException if the gap cannot be checked yet; the subscription then reconnects
     */
    void beforeSkip(ScanTarget log, long start, long end, long batch) throws IOException;
}
