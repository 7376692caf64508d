package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.resp.StoredEvent;

/**
 * An iterator over the events of a stream that also reports the last version fetched and how many
 * versions were missing, so that a replay can detect expired events.
 */
public interface StreamIterator {
    boolean hasNext();

    /** Returns the next event without deserializing it. */
    StoredEvent nextStored();

    /** Returns the version of the last fetched event, even if erased; -1 if there is none. */
    long lastVersion();

    /** Returns the stream checkpoint after the last fetched event; the start if there is none. */
    AnchoredCheckpoint checkpoint();

    /** Returns how many versions from {@code firstVersion} on were missing in the fetched pages. */
    long missingFrom(long firstVersion);
}
