package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;

/** A bucket's index on some device, its model, and background work that a test runs. */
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
                        new IndexOptions(
                                sealing, merging, sealing, sealing, fanOut, quietMillis, 10, 100));
        if (model.newestSegment() < 0) model.beginSegment();
        this.open = index.beginSegment(model.newestSegment());
        model.segment(model.newestSegment()).forEach(open::accept);
    }

    /** Opens the index of all that the model has: the newest segment is open, the rest sealed. */
    static IndexFixture open(Device device, IndexModel model, int fanOut) throws IOException {
        return new IndexFixture(device, model, fanOut, /* quietMillis= */ 0);
    }

    /** The same, but {@link #settle} stands for a time in which no segment is sealed. */
    static IndexFixture openWithQuietTimes(Device device, IndexModel model, int fanOut)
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

    /** Does all background work that there is. */
    void settle() {
        sealing.runAll(MAX_TASKS);
        merging.runAll(MAX_TASKS);
    }

    /** Adds segments with so many events each and settles. */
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
