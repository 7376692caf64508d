package io.sierra.client.internal.aggregate;

import io.sierra.client.Recorded;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import java.util.Iterator;

/** Iterates over the events of a stream, and reports which versions the fetched pages covered. */
public interface StreamIterator<E> extends Iterator<Recorded<E>> {
    /** Returns the version of the last fetched event, even if erased; -1 if there is none. */
    long lastVersion();

    /** Returns the stream checkpoint after the last fetched event; the start if there is none. */
    AnchoredCheckpoint checkpoint();

    /** Returns how many versions from {@code firstVersion} on were missing in the fetched pages. */
    long missingFrom(long firstVersion);
}
