package io.sierra.protocol.consumer;

import java.util.List;

/**
 * Defines the option that limits how long one {@code EPSCAN} request runs. With it, the server may
 * return an empty page and a position to continue from, instead of skipping expired events until
 * the client times out.
 */
public final class BoundedScanOption {
    /**
     * A filter of {@code EPSCAN} that every event passes. With a filter, a page may be empty and
     * names its {@code next} sequence. Without one, the server searches until it has an event,
     * which can outlast the client's timeout if many events have expired.
     */
    public static final List<Object> OPTION = List.of("FROMTIME", 0);

    private BoundedScanOption() {}
}
