package io.sierra.protocol.internal;

import java.util.List;

/** Lets a client scan a partition in requests of bounded duration. */
public final class BoundedScan {
    /**
     * A filter of {@code EPSCAN} that every event passes. With a filter, a page may be empty and
     * names its {@code next} sequence. Without one, the server searches until it has an event,
     * which can outlast the client's timeout if many events have expired.
     */
    public static final List<Object> OPTION = List.of("FROMTIME", 0);

    private BoundedScan() {}
}
