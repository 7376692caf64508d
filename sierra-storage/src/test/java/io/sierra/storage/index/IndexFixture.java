package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;

/** A bucket index with its reference model, whose background work the test runs by hand. */
final class IndexFixture implements AutoCloseable {
    static final String BUCKET = "buckets/00002";
    private static final int MAX_MAPPINGS = 4;
    private static final int MAX_TASKS = 10_000;

    final IndexModel model;
    final ManualExecutor sealing = new ManualExecutor();
    final ManualExecutor merging = new ManualExecutor();
    final BucketIndex index;
    private final MappingCache mappings;
    private OpenIndex open;

    private IndexFixture(Device device, IndexModel model, int fanOut, long quietMillis)
            throws IOException {
        this.model = model;
        this.mappings = new MappingCache(device, MAX_MAPPINGS);
        int sealed = Math.max(0, model.newestSegment());
        this.index =
                BucketIndex.open(
                        device,
                        mappings,
                        BUCKET,
                        sealed,
                        model,
                        TestIndexOptions.of(
                                sealing, merging, sealing, sealing, fanOut, quietMillis, 10, 100));
        if (model.newestSegment() < 0) model.beginSegment();
        this.open = index.beginSegment(model.newestSegment());
        model.segment(model.newestSegment()).forEach(open::accept);
    }

    /** Opens an index over the model's segments; the newest is open and the others are sealed. */
    static IndexFixture open(Device device, IndexModel model, int fanOut) throws IOException {
        return new IndexFixture(device, model, fanOut, /* quietMillis= */ 0);
    }

    /** Like {@link #open}, but {@link #settle} also runs the optional idle merges. */
    static IndexFixture openWithIdleMerges(Device device, IndexModel model, int fanOut)
            throws IOException {
        return new IndexFixture(device, model, fanOut, /* quietMillis= */ 1);
    }

    void addEvents(int count) {
        for (int i = 0; i < count; i++) open.accept(model.addFrame());
    }

    /** Seals the open segment and begins the next one. */
    void rollOver() {
        OpenIndex sealed = open;
        model.beginSegment();
        open = index.beginSegment(model.newestSegment());
        index.seal(sealed, model.dataLengthBytes(sealed.segmentNumber()));
    }

    /** Runs all pending flushes and merges. */
    void settle() {
        sealing.runAll(MAX_TASKS);
        merging.runAll(MAX_TASKS);
    }

    /** Adds sealed segments, running the background work after each. */
    void addSegments(int count, int eventsEach) {
        for (int i = 0; i < count; i++) {
            addEvents(eventsEach);
            rollOver();
            settle();
        }
    }

    void check() throws IOException {
        model.check(index);
    }

    @Override
    public void close() {
        index.close();
        mappings.close();
    }
}
