package io.sierra.build;

/** The number of tests with each result. */
final class TestCounts {
    static final TestCounts NONE = new TestCounts(0, 0, 0);

    private final int all;
    private final int failed;
    private final int skipped;

    TestCounts(int all, int failed, int skipped) {
        this.all = all;
        this.failed = failed;
        this.skipped = skipped;
    }

    int all() {
        return all;
    }

    TestCounts plus(TestCounts other) {
        return new TestCounts(all + other.all, failed + other.failed, skipped + other.skipped);
    }

    @Override
    public String toString() {
        return (all - failed - skipped) + " passed, " + failed + " failed, " + skipped + " skipped";
    }
}
