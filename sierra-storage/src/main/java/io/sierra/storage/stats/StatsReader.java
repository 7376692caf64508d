package io.sierra.storage.stats;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexScanProgress;
import io.sierra.storage.index.StreamEventCountReader;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.stats.StoreStats.BucketStats;
import io.sierra.storage.stats.StoreStats.PartitionStats;
import io.sierra.storage.stats.StoreStats.StreamStats;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** Collects {@link StoreStats} in bounded memory, from headers, indexes and open segments. */
public final class StatsReader {
    private static final String STREAM_INDEX_SUFFIX = ".sidx";

    private final StoreFiles store;
    private final int largest;
    private final LongConsumer readBytes;
    private final List<BucketStats> buckets = new ArrayList<>();
    private final List<PartitionStats> partitions = new ArrayList<>();
    private final List<StreamStats> streams = new ArrayList<>();

    private record StreamCount(long keyHigh, long keyLow, long events, int segment, long version) {}

    private StatsReader(StoreFiles store, int largest, LongConsumer readBytes) {
        this.store = store;
        this.largest = largest;
        this.readBytes = readBytes;
    }

    /** Estimates how many bytes {@link #read} will read. */
    public static long plannedBytes(StoreFiles store) throws IOException {
        StatsReader reader = new StatsReader(store, 0, _ -> {});
        long bytes = 0;
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            List<SegmentFile> segments = reader.segments(bucketId);
            bytes += reader.streamIndexBytes(bucketId, segments);
            bytes += segments.isEmpty() ? 0 : segments.getLast().lengthBytes();
        }
        return bytes;
    }

    /**
     * Collects the statistics of a store, which a server may have open. Events and streams are
     * counted as {@code ECOUNT} counts them.
     *
     * @param largest how many of the largest streams to list, 0 or more
     * @param readBytes progress callback; receives the bytes read since its previous call
     * @throws IOException also if a bucket's newest segment, which has the log ends, is missing
     */
    public static StoreStats read(StoreFiles store, int largest, LongConsumer readBytes)
            throws IOException {
        return new StatsReader(store, largest, readBytes).readAll();
    }

    private StoreStats readAll() throws IOException {
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            readBucket(bucketId);
        }
        partitions.sort(Comparator.comparingInt(PartitionStats::partitionId));
        streams.sort(Comparator.comparingLong(StreamStats::events).reversed());
        return new StoreStats(
                store.metadata(),
                buckets,
                partitions,
                streams.subList(0, Math.min(largest, streams.size())));
    }

    private void requireNewest(SegmentFile newest) throws IOException {
        if (!newest.hasFrames()) {
            throw new IOException(
                    "%s is missing: run 'sierradb verify' for details, then run 'sierradb repair', or restore a backup with 'sierradb restore'"
                            .formatted(store.describe(newest.id().dataFile())));
        }
    }

    private List<SegmentFile> segments(int bucketId) throws IOException {
        return store.segments(bucketId).stream()
                .filter(segment -> segment.kind() != Kind.NOT_BEGUN)
                .toList();
    }

    private void readBucket(int bucketId) throws IOException {
        List<SegmentFile> segments = segments(bucketId);
        int sealed = Math.max(0, segments.size() - 1);
        try (StreamEventCountReader counts =
                new StreamEventCountReader(
                        store.device(), SegmentId.bucketDirectory(bucketId), sealed)) {
            LogEnd end = LogEnd.of(0, List.of());
            if (!segments.isEmpty()) {
                requireNewest(segments.getLast());
                end =
                        LogEnd.scan(
                                store.walkFrames(segments.getLast(), readBytes),
                                counts.openSegmentSink());
            }
            long streamCount = countStreams(bucketId, counts, streamIndexBytes(bucketId, segments));
            Map<Integer, Long> events = new HashMap<>();
            end.positions().forEach(p -> events.put(p.partitionId(), p.nextSequence()));
            VisibleEventCounter visible = new VisibleEventCounter(store, bucketId, segments);
            events.replaceAll(visible::of);
            streamCount = Math.max(0, streamCount - visible.hiddenStreams());
            addPartitions(bucketId, events);
            List<Long> archived = archivedLengths(segments);
            buckets.add(
                    new BucketStats(
                            bucketId,
                            segments.size(),
                            events.values().stream().mapToLong(Long::longValue).sum(),
                            streamCount,
                            dataBytes(segments, end.fileOffset()),
                            fileBytes(segments),
                            indexBytes(segments),
                            store.lengthOf(store.mergedIndexFiles(bucketId)),
                            store.lengthOf(store.preallocatedFile(bucketId).stream().toList()),
                            counts.unindexedSegments(),
                            archived.size(),
                            archived.stream().mapToLong(Long::longValue).sum()));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Counts the streams of a bucket, and keeps the largest. */
    private long countStreams(int bucketId, StreamEventCountReader counts, long indexBytes)
            throws IOException {
        long[] streamCount = {0};
        PriorityQueue<StreamCount> top =
                new PriorityQueue<>(Comparator.comparingLong(StreamCount::events));
        IndexScanProgress walk = new IndexScanProgress(indexBytes, readBytes);
        counts.forEach((high, low, events, segment, version) -> {
            walk.moveTo(high);
            streamCount[0]++;
            offer(top, new StreamCount(high, low, events, segment, version));
        });
        walk.finish();
        for (StreamCount counted : top) {
            StreamStats stream = named(counts, bucketId, counted);
            // Indexes also have keys of streams whose events have all expired.
            if (stream.partitionId() >= 0
                    || !store.metadata().features().contains(FormatFeatures.EXPIRED)) {
                streams.add(stream);
            }
        }
        return streamCount[0];
    }

    private void offer(PriorityQueue<StreamCount> top, StreamCount counted) {
        if (top.size() < largest) {
            top.add(counted);
        } else if (largest > 0 && counted.events() > top.element().events()) {
            top.remove();
            top.add(counted);
        }
    }

    private StreamStats named(StreamEventCountReader counts, int bucketId, StreamCount counted)
            throws IOException {
        String unknown = "?%016x%016x".formatted(counted.keyHigh(), counted.keyLow());
        var offset =
                counts.frameOffset(
                        counted.keyHigh(), counted.keyLow(), counted.segment(), counted.version());
        if (offset.isEmpty()) {
            return new StreamStats(unknown, -1, counted.events());
        }
        SegmentId segment = store.segmentId(bucketId, counted.segment());
        try (ValidFrameFinder search =
                new ValidFrameFinder(segment, store.device().openForReading(segment.dataFile()))) {
            FrameReader frame = search.frame();
            boolean isValid = search.validateAt(offset.get()) == Verdict.VALID;
            while (isValid && frame.nextEvent()) {
                StreamId id = frame.streamId();
                StreamKey key = StreamKey.of(id, frame.partitionId());
                if (key.high() == counted.keyHigh()
                        && key.low() == counted.keyLow()
                        && !frame.isExpired()) {
                    String name = new String(id.utf8(), StandardCharsets.UTF_8);
                    return new StreamStats(name, frame.partitionId(), counted.events());
                }
            }
        } catch (NoSuchFileException _) {
            // The segment is missing, so report the stream without its name.
        }
        return new StreamStats(unknown, -1, counted.events());
    }

    private void addPartitions(int bucketId, Map<Integer, Long> events) throws IOException {
        Map<Integer, String> corruptions = store.corruptionByPartition(bucketId);
        for (int id : store.partitionIds(bucketId)) {
            partitions.add(
                    new PartitionStats(
                            id,
                            bucketId,
                            events.getOrDefault(id, 0L),
                            corruptions.getOrDefault(id, "")));
        }
    }

    private static long dataBytes(List<SegmentFile> segments, long openEnd) {
        return openEnd
                + segments.stream()
                        .mapToLong(SegmentFile::dataEnd)
                        .filter(end -> end != SegmentFile.UNKNOWN_END)
                        .sum();
    }

    /** Sums the sizes on disk, so that a packed file counts with its packed size. */
    private long fileBytes(List<SegmentFile> segments) throws IOException {
        long length = 0;
        for (SegmentFile segment : segments) {
            if (segment.hasFrames()) {
                try (DeviceFile file = store.device().openForReading(segment.id().dataFile())) {
                    length += file.physicalFile().size();
                }
            }
        }
        return length;
    }

    private List<Long> archivedLengths(List<SegmentFile> segments) throws IOException {
        List<Long> lengths = new ArrayList<>();
        for (SegmentFile segment : segments) {
            String path = segment.id().dataFile();
            if (store.device().linkTarget(path).isPresent()) {
                try (DeviceFile file = store.device().openForReading(path)) {
                    lengths.add(file.physicalFile().size());
                }
            }
        }
        return lengths;
    }

    private long indexBytes(List<SegmentFile> segments) throws IOException {
        long length = 0;
        for (SegmentFile segment : segments) {
            length += store.lengthOf(segment.indexFiles());
        }
        return length;
    }

    private long streamIndexBytes(int bucketId, List<SegmentFile> segments) throws IOException {
        Stream<String> ofSegments =
                segments.stream().flatMap(segment -> segment.indexFiles().stream());
        return store.lengthOf(
                Stream.concat(ofSegments, store.mergedIndexFiles(bucketId).stream())
                        .filter(path -> path.endsWith(STREAM_INDEX_SUFFIX))
                        .toList());
    }
}
