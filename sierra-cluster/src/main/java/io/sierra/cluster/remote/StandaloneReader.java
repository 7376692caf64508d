package io.sierra.cluster.remote;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The reader of a node without a cluster, which passes every read to its store. */
record StandaloneReader(EventReader store, long startMillis) implements NodeReader {
    @Override
    public NodeReader since(long millis) {
        return new StandaloneReader(store, millis);
    }

    @Override
    public boolean isLocal(int partitionId) {
        return true;
    }

    @Override
    public NodeReader localOnly() {
        return this;
    }

    @Override
    public NodeReader withoutRetries() {
        return this;
    }

    @Override
    public NodeReader withBatching() {
        return this;
    }

    @Override
    public void prefetch(Stream<PartitionScan> scans, long events, IndexQuery query) {}

    @Override
    public @Nullable NodeReader transferPrefetchedEvents() {
        return null;
    }

    @Override
    public boolean isPrefetched(int partitionId, long sequence) {
        return false;
    }

    @Override
    public long watermark(int partitionId) {
        return store.watermark(partitionId);
    }

    @Override
    public @Nullable EventReader cachedReader(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        return startMillis == ScanRange.NO_START
                ? store.cachedReader(streamId, partitionKey, watermark)
                : null;
    }

    @Override
    public @Nullable EventReader cachedReader(EventId id) {
        return store.cachedReader(id);
    }

    @Override
    public BatchReadPrefetcher newPrefetcher() {
        return store.newPrefetcher();
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return store.get(id, visitor);
    }

    @Override
    public boolean get(EventId id, PrefetchedLookup hint, EventVisitor visitor) throws IOException {
        return store.get(id, hint, visitor);
    }

    @Override
    public long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return store.generationStartVersion(streamId, partitionKey, watermark);
    }

    @Override
    public TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        return store.latestTrimMetadata(streamId, partitionKey, watermark);
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return store.streamVersion(streamId, partitionKey, watermark);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, PrefetchedLookup hint)
            throws IOException {
        return store.streamVersion(streamId, partitionKey, watermark, hint);
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        return store.hasStream(streamId, watermarks);
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return store.expiredRange(partitionId, firstSequence, endSequence);
    }

    @Override
    public ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return store.findLoss(partitionId, firstSequence, endSequence);
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        return store.lostRange(partitionId, sequence);
    }

    @Override
    public long trimHorizonMillis(int partitionId) throws IOException {
        return store.trimHorizonMillis(partitionId);
    }

    @Override
    public SequenceJumps sequenceJumps(int partitionId) throws IOException {
        return store.sequenceJumps(partitionId);
    }

    @Override
    public @Nullable SequenceJumps cachedJumps(int partitionId) {
        return store.cachedJumps(partitionId);
    }

    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        return store.listStreams(range, count, watermarks);
    }

    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        return store.countEvents(prefix, by, watermarks);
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
        return store.scanStream(
                streamId, partitionKey, range.since(startMillis), count, watermark, visitor);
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
        return store.scanPartition(
                partitionId, range.since(startMillis), count, watermark, skips, visitor);
    }
}
