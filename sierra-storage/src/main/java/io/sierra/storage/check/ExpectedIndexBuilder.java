package io.sierra.storage.check;

import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.IndexInputSink;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.index.TemporarySegmentIndex;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Builds a segment's expected index from its committed entries, and finds duplicate versions. */
final class ExpectedIndexBuilder implements IndexInputSink {
    private final TemporarySegmentIndex index;
    private final List<DuplicateVersion> duplicates = new ArrayList<>();
    private boolean fits = true;
    private long events;
    private long lostEvents;

    private record DuplicateVersion(Event event, long expected) {}

    ExpectedIndexBuilder(TemporarySegmentIndex index) {
        this.index = index;
    }

    @Override
    public void accept(Item item) {
        switch (item) {
            case Event event -> add(event);
            case LifeEnd end -> index.writableIndex().accept(end);
            case Trim _ -> {} // optional in an index
            case Loss loss -> {
                if (!SequenceJump.isJumpMarker(
                        loss.firstSequence(), loss.endSequence(), loss.versions())) {
                    lostEvents += loss.endSequence() - loss.firstSequence();
                }
                IndexCheck.add(index.writableIndex(), loss);
            }
        }
    }

    private void add(Event event) {
        events++;
        long expected = IndexCheck.add(index.writableIndex(), event);
        if (expected == IndexCheck.FITS) {
            return;
        }
        fits = false;
        // Missing versions are reported later, across all segments.
        boolean isDuplicate = event.streamVersion() < expected;
        if (isDuplicate && duplicates.size() < SegmentIndexVerifier.MAX_REPORTED_STREAMS) {
            duplicates.add(new DuplicateVersion(event, expected));
        }
    }

    TemporarySegmentIndex index() {
        return index;
    }

    /** Returns true if the versions of every stream are consecutive. */
    boolean fits() {
        return fits;
    }

    long events() {
        return events;
    }

    /** Returns the number of events that have expired or were accepted as lost. */
    long lostEvents() {
        return lostEvents;
    }

    void reportDuplicates(SegmentIndexVerifier indexes) throws IOException {
        for (DuplicateVersion version : duplicates) {
            Event event = version.event();
            indexes.reportDuplicateVersion(
                    new StreamKey(event.streamKeyHigh(), event.streamKeyLow()),
                    index.segmentNumber(),
                    event.frameFileOffset(),
                    version.expected(),
                    event.streamVersion());
        }
    }
}
