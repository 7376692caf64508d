package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;

import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes a bucket directory or small files from one stopped node. The node must then serve the right
 * events, keep the bucket offline, or refuse to start with a message that names the file.
 */
final class LostFileScenario {
    private static final String FOUND = "lost+found";

    private final SimulationEnvironment world;
    private final SimulatedServer server;
    private final List<String> corruptedFiles = new ArrayList<>();
    private @Nullable String lostDirectory;
    private boolean hasFailedToStart;

    LostFileScenario(SimulationEnvironment world, SimulatedServer server) {
        this.world = world;
        this.server = server;
    }

    /** Stops the node, damages its data directory, and starts the node if possible. */
    void corruptAndStart(boolean losesBucket) throws IOException {
        server.hold();
        MemoryDevice disk = server.disk().copy(); // the damage is durable
        if (losesBucket) {
            loseBucket(disk);
        }
        for (int left = losesBucket ? 0 : world.random().nextInt(1, 4); left > 0; left--) {
            corruptSmallFile(disk);
        }
        server.disk().setBack(disk.copy());
        try {
            server.startNow();
        } catch (IOException e) {
            if (corruptedFiles.stream().noneMatch(String.valueOf(e.getMessage())::contains)) {
                throw e;
            }
            world.note("node %d refuses to start: %s", server.index(), e);
            hasFailedToStart = true;
            server.hold();
        }
    }

    private void loseBucket(MemoryDevice disk) throws IOException {
        int bucketId = world.random().nextInt(world.partitioning().bucketCount());
        // A bucket has no segments directory while its partitions are being removed.
        new BucketDirectorySwap(disk, bucketId).complete();
        lostDirectory =
                switch (world.random().nextInt(4)) {
                    case 0 -> "buckets";
                    case 1 -> SegmentId.segmentsDirectory(bucketId);
                    default -> SegmentId.bucketDirectory(bucketId);
                };
        world.note("-- node %d loses %s", server.index(), lostDirectory);
        disk.rename(lostDirectory, FOUND);
    }

    private void corruptSmallFile(MemoryDevice disk) throws IOException {
        List<String> files = smallFiles(disk);
        if (files.isEmpty()) {
            return;
        }
        String path = files.get(world.random().nextInt(files.size()));
        corruptedFiles.add(path);
        long length = disk.storedLengthOf(path);
        int fault = length == 0 ? 0 : world.random().nextInt(3);
        if (fault == 0 && path.equals(NodeIdentity.PATH)) {
            fault = 1; // LocalNode, which is not simulated, detects the loss of this file (rule F1)
        }
        world.note("-- %s of node %d gets fault %d", path, server.index(), fault);
        switch (fault) {
            case 0 -> disk.delete(path);
            case 1 -> {
                try (DeviceFile file = disk.open(path)) {
                    file.setSize(0);
                }
            }
            default ->
                    disk.flipBits(
                            path, world.random().nextLong(length), 1 << world.random().nextInt(8));
        }
    }

    /** Lists the files of the data directory and of the buckets, without segments and indexes. */
    private List<String> smallFiles(MemoryDevice disk) throws IOException {
        List<String> paths = new ArrayList<>(disk.list(""));
        for (int id = 0; id < world.partitioning().bucketCount(); id++) {
            String directory = SegmentId.bucketDirectory(id);
            disk.list(directory).forEach(name -> paths.add(directory + "/" + name));
        }
        paths.removeIf(path -> !path.endsWith(".json") && !path.endsWith("-created"));
        return paths;
    }

    /**
     * Describes the advice that a node with a missing bucket does not give yet, or returns null.
     */
    @Nullable String missingAdvice() {
        if (lostDirectory == null) {
            return null;
        }
        SimulatedProcess node = server.process();
        if (node == null) {
            return "the node is down";
        }
        List<HealingStatus.Problem> problems = node.store().healingStatus().problems();
        if (problems.isEmpty()) {
            throw violation(
                    "node %d has not noticed the loss of %s", server.index(), lostDirectory);
        }
        return problems.stream()
                        .allMatch(problem -> problem.remedy() == HealingStatus.Remedy.REPLACE_NODE)
                ? null
                : problems.toString();
    }

    /** Puts a lost directory back, or empties a node that cannot continue. */
    void remedy() throws IOException {
        if (lostDirectory != null && world.isOneIn(2)) {
            world.note("-- %s returns", lostDirectory);
            server.hold();
            MemoryDevice disk = server.disk().copy();
            disk.rename(FOUND, lostDirectory);
            server.disk().setBack(disk.copy());
            server.startNow();
        } else if (lostDirectory != null || hasFailedToStart) {
            server.loseDisk();
            server.startNow();
        }
    }
}
