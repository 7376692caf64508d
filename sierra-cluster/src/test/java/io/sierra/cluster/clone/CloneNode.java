package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.write.CommitRule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A node of a {@link CloneCluster}: a real store and clone service, without replication. */
final class CloneNode implements CloneClusterView {
    final int index;

    /** The names of the files that this node has requested, with repetitions. */
    final List<String> fetched = new ArrayList<>();

    CloneClusterView.Share share = CloneClusterView.Share.ALL;
    CloneClusterView.Standing standing = CloneClusterView.Standing.VOTER;
    CommitRule quorum = CommitRule.ALONE;
    boolean isReachable = true;
    CloneOptions options = new CloneOptions(true, _ -> null);
    long bytesPerSecond = 1 << 30;

    MemoryDevice disk;
    FaultyDevice device;
    CloneFixture data;
    CloneService service;

    private final CloneCluster cluster;

    CloneNode(CloneCluster cluster, int index, MemoryDevice disk, int bucketCount)
            throws IOException {
        this.cluster = cluster;
        this.index = index;
        this.disk = disk;
        start(bucketCount, /* isMember= */ false);
    }

    private void start(int bucketCount, boolean isMember) throws IOException {
        device = new FaultyDevice(disk);
        data = new CloneFixture(device, bucketCount, cluster.random.nextLong(), quorum);
        service =
                new CloneService(
                        new CloneContext(
                                data.store().engine(),
                                device,
                                this,
                                (node, message) -> cluster.send(this, node, message),
                                options,
                                bytesPerSecond,
                                cluster::nowMillis,
                                cluster.random::nextLong),
                        isMember);
    }

    /** Kills the process, and starts another with the current settings. */
    void restart() throws IOException {
        restartOn(disk);
    }

    void restartOn(MemoryDevice next) throws IOException {
        kill();
        disk = next;
        start(/* bucketCount= */ 1, /* isMember= */ true);
    }

    void kill() {
        device.faults().crashAfter(0);
        service.close();
        try {
            data.close();
        } catch (IOException _) {
            // Every file operation fails after the kill.
        }
    }

    boolean isComplete() {
        return service.completion().isDone();
    }

    boolean hasEnded() {
        return isComplete() || !service.isPending() || !device.faults().isRunning();
    }

    void install() throws IOException {
        service.completion().resultNow().closeAndInstall(data.store().engine(), device);
    }

    void assertIsCloneOf(CloneNode donor) throws IOException {
        assertThat(data.store().engine().metadata().storeId())
                .isEqualTo(donor.data.store().engine().metadata().storeId());
        assertThat(data.payloads()).isNotEmpty().isEqualTo(donor.data.payloads());
        assertThat(CloneInstaller.readClockState(disk))
                .isEqualTo(CloneInstaller.readClockState(donor.disk));
        assertThat(disk.list("")).contains("clone-id").doesNotContain(CloneStagingDirectory.PATH);
        assertThat(service.isPending()).isFalse();
        assertThat(CheckFindingRecorder.ofVerify(disk.copy().withMountsOf(disk)).findings)
                .isEmpty();
    }

    void assertHasFallenBack() throws IOException {
        assertThat(service.isPending()).isFalse();
        assertThat(service.mayHoldDonorFiles()).isFalse();
        assertThat(isComplete()).isFalse();
        assertThat(data.store().engine().hasNoEntriesOrVotes()).isTrue();
        assertThat(disk.exists(CloneStagingDirectory.PATH)).isFalse();
    }

    @Override
    public Member self() {
        return new Member(index, /* incarnation= */ 1);
    }

    @Override
    public CloneClusterView.Share assignedShare() {
        return share;
    }

    @Override
    public CloneClusterView.Standing replicaStatus() {
        return standing;
    }

    @Override
    public List<CloneClusterView.Peer> peers() {
        return cluster.nodes.stream()
                .filter(node -> node.index != index)
                .map(node -> new CloneClusterView.Peer(node.index, node.isReachable))
                .toList();
    }

    @Override
    public boolean hasLeader() {
        return cluster.hasLeader;
    }

    @Override
    public boolean hasOwnLog() {
        return !data.store().engine().hasNoEntriesOrVotes();
    }
}
