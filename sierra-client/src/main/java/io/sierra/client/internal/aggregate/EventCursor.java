package io.sierra.client.internal.aggregate;

import io.sierra.client.Recorded;
import java.util.Iterator;

/** Iterates over the events of a stream, and reports which versions the fetched pages covered. */
public interface EventCursor<E> extends Iterator<Recorded<E>> {
    /** Returns the version of the last fetched event, even if erased; -1 if there is none. */
    long lastVersion();

    /** Returns how many versions from {@code firstVersion} on were missing in the fetched pages. */
    long missingFrom(long firstVersion);
}
