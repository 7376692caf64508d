package io.sierra.cluster.remote;

import io.sierra.cluster.remote.ReadRequest.StreamProperty;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.internal.TrimTombstoneMetadata;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventTally;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.ReadHint;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import io.sierra.storage.read.internal.PartitionScan;
import io.sierra.storage.read.internal.SelectiveVisitor;
import io.sierra.storage.segment.LostRange;
import io.sierra.storage.selection.internal.IndexQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads any partition from any node. Committed events never change, so the local store serves a
 * read whenever it reaches the read's watermark, even for a partition that is no longer assigned to
 * this node. Otherwise another node serves the read.
 */
final class ClusterReader implements EventReader {
    private final Partitioning partitioning;
    private final EventReader store;
    private final IntFunction<@Nullable Failure> storeFailures;
    private final KnownPartitions known;
    private final @Nullable RemoteReadClient others;
    private final Duration timeout;
    private final EventReader nearby;
    private final EventReader withoutRetries;
    private final @Nullable PrefetchedScans prefetched;

    /** Creates a reader that waits up to {@code timeout} for other nodes. */
    ClusterReader(
            Partitioning partitioning,
            EventReader store,
            IntFunction<@Nullable Failure> storeFailures,
            KnownPartitions known,
            RemoteReadClient others,
            Duration timeout) {
        this.partitioning = partitioning;
        this.store = store;
        this.storeFailures = storeFailures;
        this.known = known;
        this.others = others;
        this.timeout = timeout;
        this.prefetched = null;
        this.nearby = new ClusterReader(this, /* others= */ null, Duration.ZERO, null);
        this.withoutRetries = new ClusterReader(this, others, Duration.ZERO, null);
    }

    /** Creates a variant; with null {@code others}, it reads only locally. */
    private ClusterReader(
            ClusterReader parent,
            @Nullable RemoteReadClient others,
            Duration timeout,
            @Nullable PrefetchedScans prefetched) {
        this.partitioning = parent.partitioning;
        this.store = parent.store;
        this.storeFailures = parent.storeFailures;
        this.known = parent.known;
        this.others = others;
        this.timeout = timeout;
        this.prefetched = prefetched;
        this.nearby = others == null ? this : parent.nearby;
        this.withoutRetries =
                timeout.isZero()
                        ? this
                        : new ClusterReader(this, others, Duration.ZERO, prefetched);
    }

    @Override
    public EventReader batching() {
        return others == null
                ? this
                : new ClusterReader(this, others, timeout, new PrefetchedScans(others));
    }

    @Override
    public void prefetch(Stream<PartitionScan> scans, long events, IndexQuery query)
            throws IOException {
        if (prefetched != null) {
            List<PartitionScan> all =
                    scans.filter(scan -> scan.range().first() < scan.watermark()).toList();
            prefetched.fetch(
                    all.stream()
                            .filter(scan -> !isLocal(scan.partitionId(), scan.watermark()))
                            .toList(),
                    (double) events / all.size(),
                    query);
        }
    }

    @Override
    public boolean isPrefetched(int partitionId, long sequence) {
        return prefetched != null && prefetched.covers(partitionId, sequence);
    }

    private RemoteReadClient others() throws ElsewhereException {
        RemoteReadClient reachable = others;
        if (reachable == null) {
            throw new ElsewhereException();
        }
        return reachable;
    }

    private long localEnd(int partitionId) {
        return known.commonEnd(partitionId, store.watermark(partitionId));
    }

    @Override
    public long watermark(int partitionId) {
        return Math.max(localEnd(partitionId), known.endOf(partitionId));
    }

    @Override
    public boolean isNear(int partitionId) {
        return isLocal(partitionId, known.endOf(partitionId));
    }

    @Override
    public EventReader nearby() {
        return nearby;
    }

    @Override
    public EventReader withoutRetries() {
        return withoutRetries;
    }

    @Override
    public @Nullable EventReader cached(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        return isLocal(partitioning.partitionOf(partitionKey), watermark)
                ? store.cached(streamId, partitionKey, watermark)
                : null;
    }

    @Override
    public @Nullable EventReader cached(EventId id) {
        return isNear(partitioning.partitionNamedBy(id)) ? store.cached(id) : null;
    }

    /** Reads ahead in this node's store only. */
    @Override
    public ReadAhead readAhead() {
        return store.readAhead();
    }

    private boolean isLocal(int partitionId, long watermark) {
        return watermark <= localEnd(partitionId)
                && !isUnknown(partitionId)
                && !known.isOutdated(partitionId);
    }

    /**
     * Like {@link #isLocal}, but fails if the watermark cannot have come from a current replica.
     */
    private boolean isHere(int partitionId, long watermark) throws IOException {
        requireKnown(partitionId);
        return isLocal(partitionId, watermark);
    }

    /** Excludes partitions that are loading or offline, which the local store reports itself. */
    private boolean isUnknown(int partitionId) {
        return !known.isKnown(partitionId) && storeFailures.apply(partitionId) == null;
    }

    private void requireKnown(int partitionId) throws PartitionUnreachableException {
        if (isUnknown(partitionId)) {
            throw new PartitionUnreachableException(partitionId, "no current replica is known");
        }
    }

    // ---- Scans

    /** Extracts an event's scan position: its stream version or partition sequence. */
    private interface PositionExtractor {
        long of(EventPage event);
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
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.scanStream(streamId, partitionKey, range, count, watermark, visitor);
        }
        ReadRequest.PartitionBound part = new ReadRequest.PartitionBound(partitionId, watermark);
        return scan(
                range,
                count,
                visitor,
                (rest, left) ->
                        new ReadRequest.StreamEvents(part, streamId, partitionKey, rest, left),
                EventPage::streamVersion);
    }

    @Override
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        if (isHere(partitionId, watermark)) {
            return store.scanPartition(partitionId, range, count, watermark, visitor);
        }
        if (range.first() >= watermark) {
            return ScanRange.NO_MORE;
        }
        ReadRequest.PartitionBound part = new ReadRequest.PartitionBound(partitionId, watermark);
        return scan(
                range,
                count,
                visitor,
                (rest, left) ->
                        new ReadRequest.PartitionEvents(
                                part, rest, left, SelectiveVisitor.queryOf(visitor)),
                EventPage::partitionSequence);
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        // Use the latest watermark, because a lagging replica may lack the tombstones.
        long watermark = Math.max(endSequence, watermark(partitionId));
        if (isHere(partitionId, watermark)) {
            return store.expiredRange(partitionId, firstSequence, endSequence);
        }
        return ExpiredRangeCodec.read(
                askExpired(partitionId, watermark, firstSequence, endSequence));
    }

    @Internal
    @Override
    public @Nullable LostRange lostRange(int partitionId, long sequence) throws IOException {
        long end = sequence + 1;
        return isHere(partitionId, end)
                ? store.lostRange(partitionId, sequence)
                : ExpiredRangeCodec.readLoss(askExpired(partitionId, end, sequence, end));
    }

    private MessageReader askExpired(int partitionId, long watermark, long first, long end)
            throws IOException {
        ReadRequest request =
                new ReadRequest.ExpiredEvents(
                        new ReadRequest.PartitionBound(partitionId, watermark), first, end);
        return new MessageReader(others().ask(request, timeout).events());
    }

    /** Builds the request for the remainder of a range. */
    private interface ScanRequestFactory {
        ReadRequest of(ScanRange rest, long count);
    }

    /**
     * Scans a range remotely; returns the position at which to continue, or {@link
     * ScanRange#NO_MORE}. A filtered scan sends only one request, which uses up the read budget of
     * a page.
     */
    private long scan(
            ScanRange range,
            long count,
            EventVisitor visitor,
            ScanRequestFactory rest,
            PositionExtractor position)
            throws IOException {
        ScanRange wanted = range;
        long left = count;
        while (true) {
            try (ReadResponse.Found answer = pageOf(rest.of(wanted, left))) {
                EventPage page = new EventPage(answer.events(), answer.reservation());
                while (page.next()) {
                    if (!page.isSkipped()) {
                        left = visitor.onEvent(page) ? left - 1 : 0;
                    } else if (!((SelectiveVisitor) visitor)
                            .onSkipped(page.partitionSequence(), page.skippedEnd())) {
                        left = 0;
                    }
                    if (left == 0) {
                        return page.next() ? position.of(page) : answer.value();
                    }
                }
                if (answer.value() == ScanRange.NO_MORE
                        || left == 0
                        || !range.selection().isEverything()) {
                    return answer.value();
                }
                wanted = wanted.from(answer.value());
            }
        }
    }

    private ReadResponse.Found pageOf(ReadRequest request) throws IOException {
        ReadResponse.Found page =
                prefetched != null && request instanceof ReadRequest.PartitionEvents scan
                        ? prefetched.answer(scan)
                        : null;
        return page != null ? page : others().ask(request, timeout);
    }

    // ---- Look-ups

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark, ReadHint.NONE);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.streamVersion(streamId, partitionKey, watermark, hint);
        }
        return lookUp(StreamProperty.LAST_VERSION, streamId, partitionKey, watermark).value();
    }

    private ReadResponse.Found lookUp(
            StreamProperty property, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        ReadRequest.PartitionBound part =
                new ReadRequest.PartitionBound(partitioning.partitionOf(key), watermark);
        return others().ask(new ReadRequest.StreamLookup(property, part, streamId, key), timeout);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        return lifeStart(streamId, partitionKey, watermark(partitioning.partitionOf(partitionKey)));
    }

    @Override
    public TrimTombstoneMetadata trimHistory(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.trimHistory(streamId, partitionKey, watermark);
        }
        try {
            ReadResponse.Found answer =
                    lookUp(StreamProperty.TRIM_HISTORY, streamId, partitionKey, watermark);
            return new TrimTombstoneMetadata(
                    answer.value(),
                    new MessageReader(answer.events()).int64(),
                    /* isByAge= */ false);
        } catch (OlderReleaseException _) {
            return TrimTombstoneMetadata.NONE;
        }
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.lifeStart(streamId, partitionKey, watermark);
        }
        try {
            return lookUp(StreamProperty.GENERATION_START, streamId, partitionKey, watermark)
                    .value();
        } catch (OlderReleaseException _) {
            return 0; // nothing can be trimmed while such an old node is a member
        }
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, ReadHint.NONE, visitor);
    }

    @Override
    public boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        int named = partitioning.partitionNamedBy(id);
        boolean isNamedNear = isNear(named);
        if (!isNamedNear && find(id, List.of(wholeOf(named)), visitor)) {
            return true;
        }
        IOException notServed = null;
        try {
            // A lagging replica may miss an erasure, and the event id need not name the partition.
            int[] lagging = {-1};
            boolean isHere =
                    store.get(
                            id,
                            hint,
                            event -> {
                                lagging[0] = isNear(event.partitionId()) ? -1 : event.partitionId();
                                return lagging[0] < 0 && visitor.onEvent(event);
                            });
            if (isHere) {
                return lagging[0] < 0 || find(id, List.of(wholeOf(lagging[0])), visitor);
            }
        } catch (PartitionLoadingException | PartitionFailedException e) {
            notServed = e; // another node may have the event
        }
        List<ReadRequest.PartitionBound> remoteParts = new ArrayList<>();
        for (int partitionId = 0; partitionId < partitioning.partitionCount(); partitionId++) {
            if ((partitionId != named || isNamedNear) && !isNear(partitionId)) {
                try {
                    remoteParts.add(wholeOf(partitionId));
                } catch (PartitionUnreachableException e) {
                    notServed = e;
                }
            }
        }
        if (find(id, remoteParts, visitor)) {
            return true;
        }
        if (notServed != null) {
            throw notServed;
        }
        return false;
    }

    private ReadRequest.PartitionBound wholeOf(int partitionId)
            throws PartitionUnreachableException {
        requireKnown(partitionId);
        return new ReadRequest.PartitionBound(partitionId, watermark(partitionId));
    }

    private boolean find(EventId id, List<ReadRequest.PartitionBound> parts, EventVisitor visitor)
            throws IOException {
        if (parts.isEmpty()) {
            return false;
        }
        try (ReadResponse.Found answer =
                others().search(parts, asked -> new ReadRequest.FindEvent(asked, id), timeout)) {
            EventPage page = new EventPage(answer.events(), answer.reservation());
            if (!page.next()) {
                return false;
            }
            // A client that has seen an event must also see it when scanning the partition.
            var _ = known.raiseEnd(page.partitionId(), page.partitionSequence() + 1);
            var _ = visitor.onEvent(page);
            return true;
        }
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        long[] here = watermarks.clone();
        List<ReadRequest.PartitionBound> remoteParts = extractRemote(here);
        IOException notServed = null;
        try {
            if (store.hasStream(streamId, here)) {
                return true;
            }
        } catch (PartitionLoadingException | PartitionFailedException e) {
            notServed = e; // another node may have the stream
        }
        RemoteReadClient.RequestFactory request =
                asked -> new ReadRequest.FindStream(asked, streamId);
        if (!remoteParts.isEmpty() && others().search(remoteParts, request, timeout).value() > 0) {
            return true;
        }
        if (notServed != null) {
            throw notServed;
        }
        return false;
    }

    // ---- Lists

    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        long[] here = watermarks.clone();
        List<ReadRequest.PartitionBound> remoteParts = extractRemote(here);
        if (remoteParts.isEmpty()) {
            return store.listStreams(range, count, here);
        }
        List<StreamPage> pages = new ArrayList<>();
        for (MessageReader page :
                listRemotely(
                        remoteParts, asked -> new ReadRequest.ListStreams(asked, range, count))) {
            pages.add(StreamPageCodec.read(page));
        }
        pages.add(store.listStreams(range, count, here));
        return StreamPage.merge(pages, count);
    }

    /** Falls back to iterating over the streams only if the stores cannot supply totals. */
    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        if (prefix.length == 0) {
            return sumCounts(
                    prefix, by, watermarks, asked -> new ReadRequest.CountEvents(asked, by));
        }
        if (by != EventGrouping.NONE) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
        try {
            return sumCounts(
                    prefix, by, watermarks, asked -> new ReadRequest.CountPrefix(asked, prefix));
        } catch (OlderReleaseException _) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
    }

    /** Sums the counts, taking each partition from exactly one replica. */
    private EventCounts sumCounts(
            byte[] prefix,
            EventGrouping by,
            long[] watermarks,
            RemoteReadClient.RequestFactory request)
            throws IOException {
        long[] here = watermarks.clone();
        List<ReadRequest.PartitionBound> remoteParts = extractRemote(here);
        EventTally tally = new EventTally();
        if (!remoteParts.isEmpty()) {
            listRemotely(remoteParts, request)
                    .forEach(counts -> tally.add(EventCountsCodec.read(counts)));
        }
        tally.add(store.countEvents(prefix, by, here));
        return tally.counts();
    }

    /**
     * Returns the partitions to list remotely, and zeroes their watermarks. Includes diverged
     * partitions, because a local listing would also return their divergent events.
     */
    private List<ReadRequest.PartitionBound> extractRemote(long[] watermarks) throws IOException {
        List<ReadRequest.PartitionBound> remoteParts = new ArrayList<>();
        for (int partitionId = 0; partitionId < watermarks.length; partitionId++) {
            if ((watermarks[partitionId] > 0 && !isHere(partitionId, watermarks[partitionId]))
                    || known.isInConflict(partitionId)) {
                remoteParts.add(
                        new ReadRequest.PartitionBound(partitionId, watermarks[partitionId]));
                watermarks[partitionId] = 0;
            }
        }
        return remoteParts;
    }

    /** Fetches listings from the stream catalogues of other nodes. */
    private List<MessageReader> listRemotely(
            List<ReadRequest.PartitionBound> parts, RemoteReadClient.RequestFactory request)
            throws IOException {
        List<MessageReader> lists = new ArrayList<>();
        for (ReadResponse.Found answer : askForLists(parts, request)) {
            if (answer.value() < 0) {
                int bucketId = partitioning.bucketOf(parts.getFirst().partitionId());
                throw new ListIncompleteException(bucketId, (int) -answer.value());
            }
            lists.add(new MessageReader(answer.events()));
        }
        return lists;
    }

    private List<ReadResponse.Found> askForLists(
            List<ReadRequest.PartitionBound> parts, RemoteReadClient.RequestFactory request)
            throws IOException {
        try {
            return others().askAll(parts, request, timeout);
        } catch (PartitionUnreachableException e) {
            // Older releases report an unsupported request only in the error text.
            if (String.valueOf(e.getMessage()).contains(MessageReader.UNKNOWN_QUESTION)) {
                throw new IOException(
                        "cannot list streams: another node runs an older version that does not"
                                + " support it",
                        e);
            }
            throw e;
        }
    }
}
