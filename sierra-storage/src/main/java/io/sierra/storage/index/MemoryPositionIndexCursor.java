package io.sierra.storage.index;

import io.sierra.storage.index.MemoryPositionIndex.Page;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A sorted cursor over an in-memory stream or partition index that is no longer written to. */
final class MemoryPositionIndexCursor extends PositionIndexCursor {
    private static final Page EMPTY_PAGE = new Page(/* capacity= */ 0, /* pageBits= */ 0);

    private final @Nullable Page[] pages;
    private final PostingLists postings;
    private int nextPage;
    private Page page = EMPTY_PAGE;
    private int[] slots = {};
    private int nextSlot;
    private long state;

    MemoryPositionIndexCursor(@Nullable Page[] pages, PostingLists postings, int segmentNumber) {
        this.pages = pages;
        this.postings = postings;
        this.segmentNumber = segmentNumber;
    }

    @Override
    protected boolean next() {
        while (nextSlot == slots.length) {
            if (nextPage == pages.length) return false;
            page = Objects.requireNonNullElse(pages[nextPage++], EMPTY_PAGE);
            slots = page.sortedSlots();
            nextSlot = 0;
        }
        int slot = slots[nextSlot++];
        keyHigh = page.keyHigh(slot);
        keyLow = page.keyLow(slot);
        firstNumber = page.firstNumber(slot);
        hasDefaultPartitionKey = page.hasDefaultPartitionKey(slot);
        state = page.state(slot);
        count = PostingLists.count(state);
        return true;
    }

    @Override
    int frameOffsetUnits(int index) {
        return postings.get(state, index);
    }
}
