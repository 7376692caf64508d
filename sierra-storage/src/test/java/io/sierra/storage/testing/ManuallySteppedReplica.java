package io.sierra.storage.testing;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/** A replicated store for simulations, whose background work runs only when it is stepped. */
public final class ManuallySteppedReplica implements AutoCloseable {
    private final ManuallySteppedExecutors background;
    private final EventStore store;

    private ManuallySteppedReplica(ManuallySteppedExecutors background, EventStore store) {
        this.background = background;
        this.store = store;
    }

    /** Like {@link TestStores#openReplica}; {@code random} seeds the index options and ids. */
    public static ManuallySteppedReplica open(
            Device device,
            StoreOptions options,
            SegmentSizeThresholds lengths,
            InstantSource clock,
            RandomGenerator random)
            throws IOException {
        ManuallySteppedExecutors background = new ManuallySteppedExecutors(random.nextInt(2, 5));
        EventStore store =
                TestStores.open(
                        device,
                        options,
                        lengths,
                        background,
                        clock,
                        random.nextLong(),
                        /* quorum= */ (_, _) -> 0);
        try {
            store.engine().addFeature(FormatFeatures.REPLICAS);
            return new ManuallySteppedReplica(background, store);
        } catch (IOException e) {
            try {
                store.close();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    public EventStore store() {
        return store;
    }

    /** Runs one queued background task. Returns false if none is queued. */
    public boolean step(RandomGenerator random) {
        return background.step(random);
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
