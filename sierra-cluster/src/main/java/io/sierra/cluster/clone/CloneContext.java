package io.sierra.cluster.clone;

import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import java.util.function.LongSupplier;

/**
 * The dependencies of the code that copies a store between nodes (cloning): the local store, the
 * network, a clock and randomness. Simulation tests supply their own.
 *
 * @param bytesPerSecond the limit for all files that this node sends
 * @param millisClock a monotonic clock
 */
public record CloneContext(
        StoreEngine store,
        Device device,
        CloneClusterView cluster,
        PeerMessageSender sender,
        CloneOptions options,
        long bytesPerSecond,
        LongSupplier millisClock,
        LongSupplier random) {
    long now() {
        return millisClock.getAsLong();
    }

    CloneStagingDirectory directory() {
        return new CloneStagingDirectory(device);
    }
}
