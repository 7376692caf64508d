package io.sierra.consumers.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StubReader;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a subscription to many streams yields its thread to other subscriptions. */
@Timeout(60)
final class SubscriptionFairnessTest {
    private static final int MANY = 10_000;
    private static final String LONE = "lone";

    /** An empty log that records which streams are read. */
    private static final class EmptyLog implements StubReader {
        final Queue<String> lookUps = new ConcurrentLinkedQueue<>();
        final Queue<String> scans = new ConcurrentLinkedQueue<>();
        final CountDownLatch mayLookUp = new CountDownLatch(1);
        final CountDownLatch allScanned = new CountDownLatch(MANY + 1);

        @Override
        public long watermark(int partitionId) {
            return 0;
        }

        @Override
        public boolean get(EventId id, EventVisitor visitor) {
            return false;
        }

        @Override
        public long scanStream(
                StreamId streamId,
                PartitionKey partitionKey,
                ScanRange range,
                long count,
                long watermark,
                EventVisitor visitor) {
            scans.add(streamId.toString());
            allScanned.countDown();
            return ScanRange.NO_MORE;
        }

        @Override
        public long streamVersion(StreamId streamId, PartitionKey key, long watermark) {
            try {
                mayLookUp.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            lookUps.add(streamId.toString());
            return -1;
        }

        @Override
        public long scanPartition(
                int partitionId,
                ScanRange range,
                long count,
                long watermark,
                ScanSkipPolicy skips,
                EventVisitor visitor) {
            return ScanRange.NO_MORE;
        }
    }

    private static final class NoOpSubscriber implements Subscriber {
        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            return true;
        }

        @Override
        public void onCaughtUp(Positions positions) {}

        @Override
        public void onHeartbeat(Positions positions) {}

        @Override
        public void onFailure(Failure failure) {}

        @Override
        public void flush() {}
    }

    @Test
    void subscriptionToManyStreams_doesNotStarveOtherSubscriptions() throws Exception {
        EmptyLog log = new EmptyLog();
        try (SubscriptionManager subscriptions =
                new SubscriptionManager(
                        new Partitioning(4, 1),
                        NodeReader.standalone(log),
                        new CommitPublisher(_ -> null),
                        StalenessGuard.NONE::readBarrier,
                        1)) {
            start(subscriptions, IntStream.range(0, MANY).mapToObj(i -> "s" + i).toList());
            start(subscriptions, List.of(LONE));
            log.mayLookUp.countDown();
            log.allScanned.await();
        }
        assertThat(log.lookUps).hasSize(MANY + 1);
        assertThat(List.copyOf(log.lookUps).indexOf(LONE)).isLessThan(MANY / 2);
        assertThat(List.copyOf(log.scans).indexOf(LONE)).isLessThan(MANY / 2);
    }

    private static void start(SubscriptionManager subscriptions, List<String> names) {
        List<StreamStart> streams =
                names.stream()
                        .map(StreamId::of)
                        .map(id ->
                                new StreamStart(id, id.defaultPartitionKey(), new Start.Latest()))
                        .toList();
        subscriptions
                .open(
                        new SubscribeStreams(streams, 100, SubscriptionOptions.NONE),
                        EventFilter.ALL,
                        GapSettings.NONE,
                        StalenessGuard.NONE,
                        new NoOpSubscriber())
                .start();
    }
}
