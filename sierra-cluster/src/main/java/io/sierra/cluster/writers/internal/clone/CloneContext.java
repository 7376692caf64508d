package io.sierra.cluster.writers.internal.clone;

import io.sierra.cluster.internal.CloneOptions;
import io.sierra.cluster.routing.Sender;
import io.sierra.storage.EventStore;
import io.sierra.storage.clone.internal.CloneDirectory;
import io.sierra.storage.io.Device;
import java.util.function.LongSupplier;

/**
 * The surroundings of a node's clone service, which a simulation replaces.
 *
 * @param bytesPerSecond the limit for all files that this node sends
 * @param millisClock a monotonic clock
 */
public record CloneContext(
        EventStore store,
        Device device,
        ClusterView cluster,
        Sender sender,
        CloneOptions options,
        long bytesPerSecond,
        LongSupplier millisClock,
        LongSupplier random) {
    long now() {
        return millisClock.getAsLong();
    }

    CloneDirectory directory() {
        return new CloneDirectory(device);
    }
}
