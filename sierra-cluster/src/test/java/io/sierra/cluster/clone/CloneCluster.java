package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/** Connects {@link CloneNode}s, and steps them on the test's thread in virtual time. */
final class CloneCluster implements AutoCloseable {
    static final int PAYLOAD_BYTES = 2_000;

    private static final long STEP_MILLIS = 10;
    private static final long MAX_RUN_MILLIS = 700_000;

    final List<CloneNode> nodes = new ArrayList<>();
    final RandomGenerator random = new SplittableRandom(1);
    final List<CloneReply.Listing> listings = new ArrayList<>();
    boolean hasLeader = true;
    long replyBytes;

    private long nowMillis;

    static String segmentName(int number) {
        return "segments/%010d/data.evts".formatted(number);
    }

    static String segmentPath(int number) {
        return SegmentId.bucketDirectory(0) + "/" + segmentName(number);
    }

    CloneNode addDonor(int sealedSegments) throws IOException {
        return addDonor(sealedSegments, /* bucketCount= */ 1);
    }

    CloneNode addDonor(int sealedSegments, int bucketCount) throws IOException {
        CloneNode donor = add(new MemoryDevice(), bucketCount);
        donor.data.fill(sealedSegments, PAYLOAD_BYTES);
        donor.service.step(); // ends the donor's own attempt to clone
        return donor;
    }

    CloneNode addReceiver() throws IOException {
        return add(new MemoryDevice(), /* bucketCount= */ 1);
    }

    CloneNode add(MemoryDevice disk, int bucketCount) throws IOException {
        nodes.add(new CloneNode(this, nodes.size(), disk, bucketCount));
        return nodes.getLast();
    }

    long nowMillis() {
        return nowMillis;
    }

    boolean send(CloneNode from, int to, byte[] message) {
        if (!from.isReachable || !nodes.get(to).isReachable || !from.device.faults().isRunning()) {
            return false;
        }
        observe(from, message);
        nodes.get(to).service.onMessage(from.index, message);
        return true;
    }

    private void observe(CloneNode from, byte[] message) {
        MessageReader in = new MessageReader(message);
        boolean isReply = in.readTypeCode() == MessageKinds.CLONE_REPLY;
        var _ = in.readLong();
        if (isReply) {
            replyBytes += message.length;
            if (CloneMessages.decodeReply(in) instanceof CloneReply.Listing listing) {
                listings.add(listing);
            }
        } else if (CloneMessages.decodeRequest(in) instanceof CloneRequest.Read read
                && read.fileOffset() == 0) {
            listings.stream()
                    .filter(listing -> listing.imageId() == read.imageId())
                    .forEach(listing ->
                            from.fetched.add(listing.files().get(read.position()).name()));
        }
    }

    void runUntil(BooleanSupplier condition) {
        long deadline = nowMillis + MAX_RUN_MILLIS;
        while (!condition.getAsBoolean()) {
            assertThat(nowMillis).as("virtual time").isLessThan(deadline);
            nowMillis += STEP_MILLIS;
            nodes.forEach(node -> node.service.step());
        }
    }

    void pass(long millis) {
        long end = nowMillis + millis;
        runUntil(() -> nowMillis >= end);
    }

    /** Runs until the receiver has verified the earlier segments, and has requested this one. */
    void runUntilRequested(CloneNode receiver, int segmentNumber) {
        runUntil(() -> receiver.fetched.contains(segmentName(segmentNumber)));
    }

    /** Gives a receiver the features of node 0, as the handshakes do. */
    void shareFeatures(CloneNode receiver) throws IOException {
        receiver.data
                .store()
                .engine()
                .setFeatures(nodes.getFirst().data.store().engine().features());
    }

    void download(CloneNode receiver) throws IOException {
        shareFeatures(receiver);
        runUntil(receiver::hasEnded);
        assertThat(receiver.isComplete()).as("the clone is complete").isTrue();
    }

    /** Completes and installs the clone, and opens the store after a power loss. */
    void finish(CloneNode receiver) throws IOException {
        download(receiver);
        receiver.install();
        receiver.restartOn(receiver.disk.crashLosingAllUnsynced().withMountsOf(receiver.disk));
    }

    @Override
    public void close() {
        nodes.forEach(CloneNode::kill);
    }
}
