package io.sierra.storage.engine;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.segment.SaltGenerator;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * The threads, time and randomness that a {@link StoreEngine} runs on. Tests and simulations supply
 * their own, which makes the engine deterministic.
 *
 * @param thresholds when segments are prepared and sealed
 * @param background is closed with the engine, or if opening fails
 * @param seed the seed for generated ids
 * @param secrets the source of the segments' salts
 */
public record StoreEngineEnvironment(
        SegmentSizeThresholds thresholds,
        BackgroundExecutors background,
        InstantSource clock,
        long seed,
        RandomGenerator secrets) {

    /** Returns an environment with dedicated threads and secure randomness. */
    static StoreEngineEnvironment production(StoreOptions options, InstantSource clock) {
        SecureRandom secrets = SaltGenerator.newSecureRandom();
        return new StoreEngineEnvironment(
                SegmentSizeThresholds.DEFAULT.withMemoryLimit(
                        options.indexBytes(), options.partitioning().bucketCount()),
                BackgroundExecutors.withDedicatedThreads(),
                clock,
                secrets.nextLong(),
                secrets);
    }
}
