package io.sierra.storage.index;

import io.sierra.storage.index.MemoryPositionIndex.Page;
import org.jspecify.annotations.Nullable;

/** A sorted cursor over an in-memory stream or partition index that is no longer written to. */
final class MemoryPositionIndexCursor implements PositionIndexCursor {
    private final @Nullable Page[] pages;
    private final PostingLists postings;
    private final int segmentNumber;
    private int nextPage;
    private @Nullable Page page;
    private int[] slots = {};
    private int at = -1;

    MemoryPositionIndexCursor(@Nullable Page[] pages, PostingLists postings, int segmentNumber) {
        this.pages = pages;
        this.postings = postings;
        this.segmentNumber = segmentNumber;
    }

    @Override
    public boolean next() {
        at++;
        while (at >= slots.length) {
            if (nextPage == pages.length) return false;
            page = pages[nextPage++];
            slots = page == null ? new int[0] : page.sortedSlots();
            at = 0;
        }
        return true;
    }

    @Override
    public long keyHigh() {
        return page().keyHigh(slots[at]);
    }

    @Override
    public long keyLow() {
        return page().keyLow(slots[at]);
    }

    @Override
    public long firstVersionOrSequence() {
        return page().firstNumber(slots[at]);
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return page().hasDefaultPartitionKey(slots[at]);
    }

    @Override
    public int eventCount() {
        return PostingLists.count(page().state(slots[at]));
    }

    @Override
    public int segmentNumber() {
        return segmentNumber;
    }

    @Override
    public int frameOffsetUnits(int index) {
        return postings.get(page().state(slots[at]), index);
    }

    private Page page() {
        if (page == null) throw new IllegalStateException("no entry");
        return page;
    }
}
