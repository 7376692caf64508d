package io.sierra.consumers.gaps;

/** Limits the tombstones that one page reads, so that millions of them cannot time a poll out. */
final class TombstoneBudget {
    private long left;

    TombstoneBudget(long tombstones) {
        this.left = tombstones;
    }

    void charge() {
        left--;
    }

    boolean isSpent() {
        return left <= 0;
    }
}
