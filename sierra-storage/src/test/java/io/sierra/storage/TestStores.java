package io.sierra.storage;

import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.engine.StoreEngineEnvironment;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.SaltGenerator;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.SplittableRandom;

/** Opens stores in the ways that only tests need. */
public final class TestStores {
    private TestStores() {}

    /** Opens the store of a cluster node. */
    public static EventStore openReplica(Device device, StoreOptions options) throws IOException {
        StoreEngine engine = StoreEngine.openReplica(device, options, InstantSource.system());
        engine.addFeature(FormatFeatures.REPLICAS);
        return new EventStore(engine);
    }

    /** Opens a store that differs from production only in its background executors. */
    public static EventStore open(
            Device device, StoreOptions options, BackgroundExecutors background)
            throws IOException {
        SegmentSizeThresholds thresholds =
                SegmentSizeThresholds.DEFAULT.withMemoryLimit(
                        options.indexBytes(), options.partitioning().bucketCount());
        SecureRandom secrets = SaltGenerator.newSecureRandom();
        StoreEngineEnvironment environment =
                new StoreEngineEnvironment(
                        thresholds,
                        background,
                        InstantSource.system(),
                        secrets.nextLong(),
                        secrets);
        return new EventStore(StoreEngine.open(device, options, environment, CommitRule.ALONE));
    }

    /** Opens a deterministic store, whose ids and salts derive from the seed. */
    public static EventStore open(
            Device device,
            StoreOptions options,
            SegmentSizeThresholds thresholds,
            BackgroundExecutors background,
            InstantSource clock,
            long seed)
            throws IOException {
        return open(device, options, thresholds, background, clock, seed, CommitRule.ALONE);
    }

    /** Opens a deterministic store in which {@code quorum} decides what is committed. */
    public static EventStore open(
            Device device,
            StoreOptions options,
            SegmentSizeThresholds thresholds,
            BackgroundExecutors background,
            InstantSource clock,
            long seed,
            CommitRule quorum)
            throws IOException {
        StoreEngineEnvironment environment =
                new StoreEngineEnvironment(
                        thresholds, background, clock, seed, new SplittableRandom(seed));
        return new EventStore(StoreEngine.open(device, options, environment, quorum));
    }
}
