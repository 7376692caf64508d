package io.sierra.storage.index;

/** Counts the work that the index lookups of one thread do. */
final class IndexLookupCounters {
    private long filterProbes;
    private long searches;

    long filterProbes() {
        return filterProbes;
    }

    /** Returns the number of tables searched because the key passed their Bloom filter. */
    long searches() {
        return searches;
    }

    void countProbes(int tables) {
        filterProbes += tables;
    }

    void countSearch() {
        searches++;
    }
}
