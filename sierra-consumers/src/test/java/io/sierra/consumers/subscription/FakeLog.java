package io.sierra.consumers.subscription;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StubReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** An in-memory {@link EventReader} with one writer per partition and immediate visibility. */
final class FakeLog implements StubReader {
    private final List<List<EmptyEvent>> partitions;

    /** Thrown by scans that reach {@link #corruptSequence}. */
    private volatile @Nullable Throwable corruption;

    private volatile long corruptSequence = Long.MAX_VALUE;

    FakeLog(int partitionCount) {
        partitions =
                IntStream.range(0, partitionCount)
                        .<List<EmptyEvent>>mapToObj(_ -> new CopyOnWriteArrayList<>())
                        .toList();
    }

    void append(int partitionId, StreamId streamId) {
        List<EmptyEvent> log = partitions.get(partitionId);
        long version = lastVersion(log, streamId, Long.MAX_VALUE) + 1;
        log.add(new EmptyEvent(partitionId, log.size(), version, streamId));
    }

    /** Makes scans throw {@code how} from the given sequence on. */
    void corruptAt(long sequence, Throwable how) {
        corruption = how;
        corruptSequence = sequence;
    }

    @Override
    public long watermark(int partitionId) {
        return partitions.get(partitionId).size();
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        boolean wanted = true;
        for (EmptyEvent event : logOf(streamId)) {
            if (event.partitionSequence < watermark
                    && event.streamId.equals(streamId)
                    && event.streamVersion >= range.first()) {
                if (!wanted) {
                    return event.streamVersion;
                }
                wanted = visit(event, visitor);
            }
        }
        return ScanRange.NO_MORE;
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark) {
        return lastVersion(logOf(streamId), streamId, watermark);
    }

    private static long lastVersion(List<EmptyEvent> log, StreamId streamId, long watermark) {
        for (int i = (int) Math.min(log.size(), watermark) - 1; i >= 0; i--) {
            if (log.get(i).streamId.equals(streamId)) {
                return log.get(i).streamVersion;
            }
        }
        return -1;
    }

    @Override
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        List<EmptyEvent> log = partitions.get(partitionId);
        long end = Math.min(range.last() + 1, watermark);
        long sequence = range.first();
        boolean wanted = true;
        while (wanted && sequence < end) {
            wanted = visit(log.get((int) sequence), visitor);
            sequence++;
        }
        return sequence < end ? sequence : ScanRange.NO_MORE;
    }

    private boolean visit(EmptyEvent event, EventVisitor visitor) throws IOException {
        if (event.partitionSequence >= corruptSequence) {
            switch (corruption) {
                case IOException e -> throw e;
                case Error e -> throw e;
                case null, default -> throw new IllegalStateException(corruption);
            }
        }
        return visitor.onEvent(event);
    }

    private List<EmptyEvent> logOf(StreamId streamId) {
        return partitions.stream()
                .filter(log -> log.stream().anyMatch(e -> e.streamId.equals(streamId)))
                .findFirst()
                .orElse(List.of());
    }

    record EmptyEvent(
            int partitionId, long partitionSequence, long streamVersion, StreamId streamId)
            implements EventView {
        @Override
        public long eventIdMostSignificantBits() {
            return 0;
        }

        @Override
        public long eventIdLeastSignificantBits() {
            return 0;
        }

        @Override
        public long partitionKeyMostSignificantBits() {
            return streamId.defaultPartitionKey().mostSignificantBits();
        }

        @Override
        public long partitionKeyLeastSignificantBits() {
            return streamId.defaultPartitionKey().leastSignificantBits();
        }

        @Override
        public long transactionIdMostSignificantBits() {
            return 0;
        }

        @Override
        public long transactionIdLeastSignificantBits() {
            return 0;
        }

        @Override
        public long timestampNanos() {
            return 0;
        }

        @Override
        public int streamIdLengthBytes() {
            return streamId.lengthBytes();
        }

        @Override
        public int nameLengthBytes() {
            return 0;
        }

        @Override
        public int metadataLengthBytes() {
            return 0;
        }

        @Override
        public int payloadLengthBytes() {
            return 0;
        }

        @Override
        public void copyStreamId(ByteBuffer target) {
            target.put(streamId.utf8());
        }

        @Override
        public void copyName(ByteBuffer target) {}

        @Override
        public void copyMetadata(ByteBuffer target) {}

        @Override
        public void copyPayload(ByteBuffer target) {}
    }
}
