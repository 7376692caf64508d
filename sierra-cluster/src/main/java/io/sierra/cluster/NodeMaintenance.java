package io.sierra.cluster;

import io.sierra.cluster.node.ClusterNode;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.scrub.SegmentScrubber;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts, reports and stops the optional background tasks on a node's segment files: compression,
 * the scrub that looks for corruption, and the move of old segments to cold storage. A task is off
 * until it is started, which may happen only once. Any thread may read the status.
 */
public final class NodeMaintenance {
    private final NodeOptions options;
    private final StoreEngine store;
    private final Device device;

    /** A supplier, because the store can report corruption while the node joins its cluster. */
    private final Supplier<@Nullable ClusterNode> cluster;

    @Published private volatile @Nullable SegmentScrubber scrubber;
    @Published private volatile @Nullable Archiver archiver;

    NodeMaintenance(
            NodeOptions options,
            StoreEngine store,
            Device device,
            Supplier<@Nullable ClusterNode> cluster) {
        this.options = options;
        this.store = store;
        this.device = device;
        this.cluster = cluster;
    }

    /** Starts compressing sealed segments. Call before {@link #startArchive}. */
    public void startCompression(SegmentCodec codec) throws IOException {
        store.setSegmentCodec(codec);
    }

    /** Starts the scrub, and in a cluster also the healing of the corruption that it finds. */
    public void startScrub(ScrubOptions scrub) {
        SegmentScrubber started =
                new SegmentScrubber(
                        options.directory(),
                        store,
                        scrub,
                        /* isReplica= */ options.cluster() != null);
        scrubber = started;
        ClusterNode member = cluster.get();
        if (member != null) {
            member.startHealing(scrub.doubt(), started::onCorruptionConfirmed);
        }
    }

    /** Passes corruption that a read has found to the scrub. */
    void onCorruptFrame(int bucketId, long frameLocation) {
        SegmentScrubber running = scrubber;
        if (running != null) {
            running.onCorruptFrame(bucketId, frameLocation);
        }
    }

    ScrubStatus scrubStatus() {
        SegmentScrubber running = scrubber;
        return running == null ? ScrubStatus.OFF : running.status();
    }

    /**
     * Starts moving old segments to cold storage.
     *
     * @param grace how long a local file is kept after its copy has been verified
     */
    public void startArchive(ArchiveOptions archive, Duration grace) {
        Archiver started =
                new Archiver(
                        store,
                        device,
                        archive,
                        InstantSource.system(),
                        new ArchiveGracePeriod(grace, System::nanoTime));
        archiver = started;
        started.start();
    }

    ArchiveStatus archiveStatus() {
        Archiver running = archiver;
        return running == null ? ArchiveStatus.OFF : running.status();
    }

    /** Stops the move to cold storage and the scrub. Compression stops when the store closes. */
    void stop() throws InterruptedException {
        Archiver runningArchiver = archiver;
        if (runningArchiver != null) {
            runningArchiver.close();
        }
        SegmentScrubber runningScrubber = scrubber;
        if (runningScrubber != null) {
            runningScrubber.stop();
        }
    }
}
