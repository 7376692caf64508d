package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/** A cursor that returns only the stream or partition entries of selected segments. */
final class FilteredPositionIndexCursor extends PositionIndexCursor {
    private final PositionIndexCursor all;
    private final IntPredicate segments;

    FilteredPositionIndexCursor(PositionIndexCursor all, IntPredicate segments) {
        this.all = all;
        this.segments = segments;
    }

    @Override
    protected boolean next() throws IOException {
        while (all.next()) {
            if (segments.test(all.segmentNumber())) {
                copyEntry(all);
                return true;
            }
        }
        return false;
    }

    @Override
    int frameOffsetUnits(int index) throws IOException {
        return all.frameOffsetUnits(index);
    }
}
