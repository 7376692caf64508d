package io.sierra.consumers.gaps;

import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds the erasures in one partition that are later than the time that a consumer accepts. */
final class LaterErasureFinder {
    /** Beyond this many, all erased events count as later, until the consumer accepts them. */
    private static final int MAX_ERASURES = 256;

    private final long allowedMillis;
    private final RequiredEvents required;
    private List<StoredTombstone> erasures = List.of();

    /** The tombstones in this half-open range of sequences have been read. */
    private long readFrom = Long.MAX_VALUE;

    private long readTo;

    LaterErasureFinder(long allowedMillis, RequiredEvents required) {
        this.allowedMillis = allowedMillis;
        this.required = required;
    }

    boolean isErasedLater(EventReader reader, ErasedEvent event) throws IOException {
        if (event.sequence() < readFrom) {
            erasures = List.of();
            readTo = event.sequence();
        }
        readFrom = event.sequence();
        readErasures(reader, event.partitionId());
        for (StoredTombstone erasure : erasures) {
            if (erasure.erases(event)) {
                return true;
            }
        }
        return erasures.size() > MAX_ERASURES;
    }

    int erasureCount() {
        return erasures.size();
    }

    private void readErasures(EventReader reader, int partitionId) throws IOException {
        List<StoredTombstone> found = new ArrayList<>(erasures);
        readTo =
                TombstoneScan.visitAll(
                        reader,
                        partitionId,
                        readTo,
                        each -> {
                            if (isLaterErasure(each)) {
                                found.add(each);
                            }
                            return found.size() <= MAX_ERASURES;
                        });
        erasures = found;
    }

    private boolean isLaterErasure(StoredTombstone each) {
        return !each.isTrim()
                && each.timeMillis() > allowedMillis
                && each.range().end() > readFrom
                && required.includesStream(each.tombstone().streamId());
    }
}
