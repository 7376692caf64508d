package io.sierra.storage.check;

import io.sierra.storage.index.EventSink;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.ScannedIndex;
import io.sierra.storage.read.StreamKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Expected contents of a segment's index, by the confirmed entries in its frames. Events that do
 * not follow the one before in their stream are noted.
 */
final class SegmentContents implements EventSink {
    private final ScannedIndex index;
    private final List<VersionAgain> again = new ArrayList<>();
    private boolean fits = true;
    private long events;
    private long lostEvents;

    /** A version that its stream has had already. */
    private record VersionAgain(Event event, long expected) {}

    SegmentContents(ScannedIndex index) {
        this.index = index;
    }

    @Override
    public void accept(Item item) {
        switch (item) {
            case Event event -> add(event);
            case LifeEnd end -> index.withRoom().accept(end);
            case Trim _ -> {} // optional in an index
            case Loss loss -> {
                lostEvents += loss.endSequence() - loss.firstSequence();
                IndexCheck.add(index.withRoom(), loss);
            }
        }
    }

    private void add(Event event) {
        events++;
        long expected = IndexCheck.add(index.withRoom(), event);
        if (expected == IndexCheck.FITS) {
            return;
        }
        fits = false;
        // Missing versions are told when all is known.
        boolean isAgain = event.streamVersion() < expected;
        if (isAgain && again.size() < IndexComparison.MAX_REPORTED_STREAMS) {
            again.add(new VersionAgain(event, expected));
        }
    }

    /** The index of the events so far. */
    ScannedIndex index() {
        return index;
    }

    /** Whether all versions follow each other. */
    boolean fits() {
        return fits;
    }

    long events() {
        return events;
    }

    /** Number of events that are lost for good. */
    long lostEvents() {
        return lostEvents;
    }

    /** Reports the versions that were repeated. */
    void report(IndexComparison indexes) throws IOException {
        for (VersionAgain version : again) {
            Event event = version.event();
            indexes.reportAgain(
                    new StreamKey(event.streamKeyHigh(), event.streamKeyLow()),
                    index.segmentNumber(),
                    event.frameFileOffset(),
                    version.expected(),
                    event.streamVersion());
        }
    }
}
