package io.sierra.cluster.remote;

import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.remote.ReadRequest.StreamProperty;
import io.sierra.cluster.remote.RemoteReadFallback.RemoteRead;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventCountAccumulator;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumpCache;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads any partition of the cluster on this node, from the local store or through another node.
 * Committed events never change, so the local store serves a read whenever it has the events up to
 * the read's upper bound (watermark), even for a partition that is no longer assigned to this node.
 * Otherwise, or if the local replica is offline or corrupt, another node serves the read.
 */
final class ClusterReader implements NodeReader {
    private final Partitioning partitioning;
    private final EventReader store;
    private final IntFunction<@Nullable Failure> storeFailures;
    private final PartitionMetadataCache known;
    private final @Nullable RemoteReadClient others;
    private final Duration timeout;
    private final IntConsumer onEndAdvanced;
    private final SequenceJumpCache jumps;
    private final RemoteTrimHorizons trimHorizons;

    /** The reader from which the variants derive. */
    private final EventReader root;

    private final NodeReader nearby;
    private final NodeReader withoutRetries;
    private final @Nullable PrefetchedScans prefetched;
    private final long startMillis;

    /** Creates a reader that waits up to {@code timeout} for other nodes. */
    ClusterReader(
            Partitioning partitioning,
            EventReader store,
            IntFunction<@Nullable Failure> storeFailures,
            PartitionMetadataCache known,
            RemoteReadClient others,
            Duration timeout,
            IntConsumer onEndAdvanced) {
        this.partitioning = partitioning;
        this.store = store;
        this.storeFailures = storeFailures;
        this.known = known;
        this.others = others;
        this.timeout = timeout;
        this.onEndAdvanced = onEndAdvanced;
        this.prefetched = null;
        this.startMillis = ScanRange.NO_START;
        this.jumps = new SequenceJumpCache(id -> known.readRouteOf(id) == Route.FAILED);
        this.trimHorizons = others.trimHorizons();
        this.root = this;
        this.nearby = new ClusterReader(this, /* others= */ null, Duration.ZERO, null);
        this.withoutRetries = new ClusterReader(this, others, Duration.ZERO, null);
    }

    /** Creates a variant; with null {@code others}, it reads only locally. */
    private ClusterReader(
            ClusterReader parent,
            @Nullable RemoteReadClient others,
            Duration timeout,
            @Nullable PrefetchedScans prefetched) {
        this(parent, others, timeout, prefetched, parent.startMillis);
    }

    private ClusterReader(
            ClusterReader parent,
            @Nullable RemoteReadClient others,
            Duration timeout,
            @Nullable PrefetchedScans prefetched,
            long startMillis) {
        this.startMillis = startMillis;
        this.partitioning = parent.partitioning;
        this.store = parent.store;
        this.storeFailures = parent.storeFailures;
        this.known = parent.known;
        this.others = others;
        this.timeout = timeout;
        this.onEndAdvanced = parent.onEndAdvanced;
        this.prefetched = prefetched;
        this.jumps = parent.jumps;
        this.trimHorizons = parent.trimHorizons;
        this.root = parent.root;
        if (others == null) {
            this.nearby = this;
        } else if (startMillis == parent.startMillis) {
            this.nearby = parent.nearby;
        } else {
            this.nearby = new ClusterReader(this, /* others= */ null, Duration.ZERO, null);
        }
        this.withoutRetries =
                timeout.isZero()
                        ? this
                        : new ClusterReader(this, others, Duration.ZERO, prefetched);
    }

    @Override
    public NodeReader since(long millis) {
        return millis == startMillis
                ? this
                : new ClusterReader(this, others, timeout, prefetched, millis);
    }

    @Override
    public NodeReader withBatching() {
        return others == null
                ? this
                : new ClusterReader(this, others, timeout, new PrefetchedScans(others));
    }

    @Override
    public void prefetch(Stream<PartitionScan> scans, long events, IndexQuery query)
            throws IOException {
        if (prefetched != null) {
            List<PartitionScan> all =
                    scans.filter(scan -> scan.range().first() < scan.watermark())
                            .map(scan -> scan.since(startMillis))
                            .toList();
            prefetched.fetch(
                    all.stream()
                            .filter(scan -> !isLocal(scan.partitionId(), scan.watermark()))
                            .toList(),
                    (double) events / all.size(),
                    query);
        }
    }

    @Override
    public @Nullable NodeReader transferPrefetchedEvents() {
        return prefetched == null || prefetched.isEmpty()
                ? null
                : new ClusterReader(this, others, timeout, prefetched.handOver());
    }

    @Override
    public boolean isPrefetched(int partitionId, long sequence) {
        return prefetched != null && prefetched.covers(partitionId, sequence);
    }

    private RemoteReadClient others() throws WouldBlockException {
        RemoteReadClient reachable = others;
        if (reachable == null) {
            throw new WouldBlockException();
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
    public boolean isLocal(int partitionId) {
        return isLocal(partitionId, known.endOf(partitionId));
    }

    @Override
    public NodeReader localOnly() {
        return nearby;
    }

    @Override
    public NodeReader withoutRetries() {
        return withoutRetries;
    }

    @Override
    public @Nullable EventReader cachedReader(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        return startMillis == ScanRange.NO_START
                        && isLocal(partitioning.partitionOf(partitionKey), watermark)
                ? store.cachedReader(streamId, partitionKey, watermark)
                : null;
    }

    @Override
    public @Nullable EventReader cachedReader(EventId id) {
        return isLocal(partitioning.partitionNamedBy(id)) ? store.cachedReader(id) : null;
    }

    /** Reads ahead in this node's store only. */
    @Override
    public BatchReadPrefetcher newPrefetcher() {
        return store.newPrefetcher();
    }

    private boolean isLocal(int partitionId, long watermark) {
        return watermark <= localEnd(partitionId)
                && !isForwarded(partitionId)
                && !isUnknown(partitionId)
                && !known.isOutdated(partitionId);
    }

    private boolean isForwarded(int partitionId) {
        return known.readRouteOf(partitionId) == Route.FORWARDED;
    }

    /**
     * Like {@link #isLocal}, but fails if the watermark cannot have come from a current replica.
     */
    private boolean isHere(int partitionId, long watermark) throws IOException {
        requireKnown(partitionId);
        return isLocal(partitionId, watermark);
    }

    /**
     * Returns true if no current replica of a partition is known yet. Returns false if the local
     * store reports a failure of its own instead, for example while the partition is loading.
     */
    private boolean isUnknown(int partitionId) {
        return switch (known.readRouteOf(partitionId)) {
            case ONLINE ->
                    !known.isEndKnown(partitionId) && storeFailures.apply(partitionId) == null;
            case PENDING -> true;
            case FORWARDED, FAILED -> false;
        };
    }

    private void requireKnown(int partitionId) throws IOException {
        if (isUnknown(partitionId)) {
            throw new PartitionUnreachableException(partitionId, "no current replica is known");
        }
        if (known.endOf(partitionId) > localEnd(partitionId)
                && known.readRouteOf(partitionId) == Route.FAILED) {
            requireOnline(partitionId);
        }
    }

    /** Throws the local store's failure of a partition, if there is one. */
    private void requireOnline(int partitionId) throws IOException {
        switch (storeFailures.apply(partitionId)) {
            case Failure.PartitionFailed(int id, String reason) ->
                    throw new PartitionFailedException(id, reason, /* cause= */ null);
            case Failure.PartitionLoading(int bucketId, int percent) ->
                    throw new PartitionLoadingException(bucketId, percent);
            case null, default -> {}
        }
    }

    private interface LocalRead<T> {
        T run() throws IOException;
    }

    /** Reads one partition, locally if possible. */
    private <T> T read(int partitionId, long watermark, LocalRead<T> local, RemoteRead<T> remote)
            throws IOException {
        if (isHere(partitionId, watermark)) {
            try {
                T result = local.run();
                // A replica that has just gone offline may have mistaken a gap for the end.
                if (!isForwarded(partitionId)) {
                    return result;
                }
            } catch (IOException e) {
                if (known.holdersOf(partitionId).isEmpty()) {
                    throw e;
                }
                if (!isForwarded(partitionId)) {
                    return RemoteReadFallback.after(e, remote);
                }
            }
        }
        return remote.run(timeout);
    }

    // ---- Scans

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange versions,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = versions.since(startMillis);
        int partitionId = partitioning.partitionOf(partitionKey);

        ReadRequest.PartitionBound part = new ReadRequest.PartitionBound(partitionId, watermark);
        ResumableScan progress = new ResumableScan(range, count, visitor, EventView::streamVersion);
        ScanRequestFactory request =
                (rest, left) ->
                        new ReadRequest.StreamEvents(part, streamId, partitionKey, rest, left);
        return read(
                partitionId,
                watermark,
                () -> store.scanStream(streamId, partitionKey, range, count, watermark, progress),
                wait ->
                        progress.resume((rest, left) ->
                                scan(
                                        rest,
                                        left,
                                        ScanSkipPolicy.NONE,
                                        visitor,
                                        request,
                                        EventPage::streamVersion,
                                        wait)));
    }

    @Override
    public long scanPartition(
            int partitionId,
            ScanRange sequences,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = sequences.since(startMillis);

        ResumableScan progress =
                new ResumableScan(range, count, visitor, EventView::partitionSequence);
        return read(
                partitionId,
                watermark,
                () ->
                        store.scanPartition(
                                partitionId,
                                range,
                                count,
                                watermark,
                                progress.tracking(skips),
                                progress),
                wait ->
                        progress.resume((rest, left) ->
                                scanRemotePartition(
                                        partitionId, rest, left, watermark, skips, visitor, wait)));
    }

    private long scanRemotePartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor,
            Duration wait)
            throws IOException {
        if (range.first() >= watermark) {
            return ScanRange.NO_MORE;
        }
        ReadRequest.PartitionBound part = new ReadRequest.PartitionBound(partitionId, watermark);
        return scan(
                range,
                count,
                skips,
                visitor,
                (rest, left) -> new ReadRequest.PartitionEvents(part, rest, left, skips.query()),
                EventPage::partitionSequence,
                wait);
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return readExpired(partitionId, firstSequence, endSequence, /* needsVersions= */ true);
    }

    @Override
    public ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return readExpired(partitionId, firstSequence, endSequence, /* needsVersions= */ false);
    }

    private ExpiredRange readExpired(int partitionId, long first, long end, boolean needsVersions)
            throws IOException {
        // Use the latest watermark, because a lagging replica may lack the tombstones.
        long watermark = Math.max(end, watermark(partitionId));
        ReadRequest.ExpiredEvents request =
                new ReadRequest.ExpiredEvents(
                        new ReadRequest.PartitionBound(partitionId, watermark),
                        first,
                        end,
                        needsVersions);
        return read(
                partitionId,
                watermark,
                () -> request.readFrom(store),
                wait ->
                        needsVersions
                                ? ExpiredRangeCodec.read(askExpired(request, wait))
                                : ExpiredRangeCodec.readWithLossTime(askExpired(request, wait)));
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        long end = sequence + 1;
        ReadRequest.ExpiredEvents request =
                new ReadRequest.ExpiredEvents(
                        new ReadRequest.PartitionBound(partitionId, end),
                        sequence,
                        end,
                        /* needsVersions= */ true);
        return read(
                        partitionId,
                        end,
                        () -> Optional.ofNullable(store.lostRange(partitionId, sequence)),
                        wait ->
                                Optional.ofNullable(
                                        ExpiredRangeCodec.readLoss(askExpired(request, wait))))
                .orElse(null);
    }

    @Override
    public long trimHorizonMillis(int partitionId) throws IOException {
        long watermark = watermark(partitionId);
        if (!isHere(partitionId, watermark) && !trimHorizons.isCurrent(partitionId)) {
            ReadRequest.PartitionBound part =
                    new ReadRequest.PartitionBound(partitionId, watermark);
            ScanRange nothing = ScanRange.ascending(1, 0).since(0);
            others().ask(new ReadRequest.PartitionEvents(part, nothing, /* count= */ 0), timeout)
                    .close();
        }
        // The local store may have served a scan before it fell behind.
        boolean mayHaveServed =
                storeFailures.apply(partitionId) == null
                        && (store.watermark(partitionId) > 0 || isLocal(partitionId));
        return Math.max(
                trimHorizons.millisOf(partitionId),
                mayHaveServed ? store.trimHorizonMillis(partitionId) : 0);
    }

    @Override
    public SequenceJumps sequenceJumps(int partitionId) throws IOException {
        return jumps.get(partitionId, this);
    }

    @Override
    public @Nullable SequenceJumps cachedJumps(int partitionId) {
        return jumps.getIfCached(partitionId, root);
    }

    private MessageReader askExpired(ReadRequest request, Duration wait) throws IOException {
        return new MessageReader(others().ask(request, wait).events());
    }

    /** Builds the request for the remainder of a range. */
    private interface ScanRequestFactory {
        ReadRequest create(ScanRange rest, long count);
    }

    /**
     * Scans a range remotely; returns the position at which to continue, or {@link
     * ScanRange#NO_MORE}. The other node pauses among expired events, and this scan then pauses too
     * if its policy permits that. A filtered scan ends with the first response that omits an event,
     * because that response may have used up the read budget of a page.
     */
    private long scan(
            ScanRange range,
            long count,
            ScanSkipPolicy skips,
            EventVisitor visitor,
            ScanRequestFactory rest,
            ToLongFunction<EventPage> position,
            Duration wait)
            throws IOException {
        ScanSkipBudget budget = skips.budget();
        int step = range.isBackwards() ? -1 : 1;
        ScanRange wanted = range;
        long left = count;
        while (true) {
            long afterLastEvent = range.isBackwards() ? wanted.last() : wanted.first();
            try (ReadResponse.Found answer = pageOf(rest.create(wanted, left), wait)) {
                EventPage page = new EventPage(answer.events(), answer.reservation());
                while (page.next()) {
                    if (left == 0) {
                        return position.applyAsLong(page);
                    }
                    if (!page.isSkipped()) {
                        afterLastEvent = position.applyAsLong(page) + step;
                        left = visitor.onEvent(page) ? left - 1 : 0;
                    } else if (!skips.listener()
                            .onSkipped(page.partitionSequence(), page.skippedEnd())) {
                        left = 0;
                    }
                }
                long next = answer.value();
                if (budget != null && ScanSkipBudget.hasRemoteScanPaused(afterLastEvent, next)) {
                    budget.exhaust();
                    return next;
                }
                if (next == ScanRange.NO_MORE
                        || left == 0
                        || hasUsedUpPage(range, next, count - left)) {
                    return next;
                }
                wanted = wanted.from(next);
            }
        }
    }

    private static boolean hasUsedUpPage(ScanRange range, long next, long visited) {
        long examined = range.isBackwards() ? range.last() - next : next - range.first();
        return !range.selection().isEverything()
                && (range.selection().hasText()
                        || examined > visited
                        || examined >= ScanRange.MAX_LOOKED_AT);
    }

    private ReadResponse.Found pageOf(ReadRequest request, Duration wait) throws IOException {
        ReadResponse.Found page =
                prefetched != null && request instanceof ReadRequest.PartitionEvents scan
                        ? prefetched.answer(scan)
                        : null;
        return page != null ? page : others().ask(request, wait);
    }

    // ---- Look-ups

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark, PrefetchedLookup.NONE);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, PrefetchedLookup hint)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return read(
                partitionId,
                watermark,
                () -> store.streamVersion(streamId, partitionKey, watermark, hint),
                wait ->
                        lookUp(StreamProperty.LAST_VERSION, streamId, partitionKey, watermark, wait)
                                .value());
    }

    private ReadResponse.Found lookUp(
            StreamProperty property,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            Duration wait)
            throws IOException {
        ReadRequest.PartitionBound part =
                new ReadRequest.PartitionBound(partitioning.partitionOf(key), watermark);
        return others().ask(new ReadRequest.StreamLookup(property, part, streamId, key), wait);
    }

    @Override
    public TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return read(
                partitionId,
                watermark,
                () -> store.latestTrimMetadata(streamId, partitionKey, watermark),
                wait -> remoteTrimHistory(streamId, partitionKey, watermark, wait));
    }

    private TrimTombstoneMetadata remoteTrimHistory(
            StreamId streamId, PartitionKey partitionKey, long watermark, Duration wait)
            throws IOException {
        ReadResponse.Found answer =
                lookUp(StreamProperty.TRIM_HISTORY, streamId, partitionKey, watermark, wait);
        return new TrimTombstoneMetadata(
                answer.value(),
                new MessageReader(answer.events()).readLong(),
                /* isByAge= */ false);
    }

    @Override
    public long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        return read(
                partitionId,
                watermark,
                () -> store.generationStartVersion(streamId, partitionKey, watermark),
                wait ->
                        lookUp(
                                        StreamProperty.GENERATION_START,
                                        streamId,
                                        partitionKey,
                                        watermark,
                                        wait)
                                .value());
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, PrefetchedLookup.NONE, visitor);
    }

    @Override
    public boolean get(EventId id, PrefetchedLookup hint, EventVisitor visitor) throws IOException {
        int named = partitioning.partitionNamedBy(id);
        boolean isNamedNear = isLocal(named);
        if (!isNamedNear && find(id, List.of(wholeOf(named)), visitor, timeout)) {
            return true;
        }
        // A lagging replica may not know an erasure yet, so it must not serve the event. An event
        // id need not name its partition, so the replica is checked once the event is found.
        IntPredicate wasNear = nearFromNowOn();
        int[] lagging = {-1};
        boolean[] isDelivered = {false};
        EventVisitor unlessLagging =
                event -> {
                    isDelivered[0] = wasNear.test(event.partitionId());
                    lagging[0] = isDelivered[0] ? -1 : event.partitionId();
                    return isDelivered[0] && visitor.onEvent(event);
                };
        IOException notServed = null;
        try {
            var _ = store.get(id, hint, unlessLagging);
        } catch (PartitionLoadingException | PartitionFailedException e) {
            notServed = e; // another node may have the event
        } catch (IOException e) {
            if (isDelivered[0]) {
                throw e;
            }
            return RemoteReadFallback.after(
                    e, wait -> find(id, boundsOf(watermarks(partitioning)), visitor, wait));
        }
        if (isDelivered[0]) {
            return true;
        }
        if (lagging[0] >= 0) {
            return find(id, List.of(wholeOf(lagging[0])), visitor, timeout);
        }
        if (findInRemotePartitions(
                id, wasNear.or(other -> other == named && !isNamedNear), visitor)) {
            return true;
        }
        requireForwarded(notServed);
        return false;
    }

    /** Like {@link #isLocal}, but a replica that lags now never counts, even once it catches up. */
    private IntPredicate nearFromNowOn() {
        BitSet lagging = new BitSet();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            long reported = known.endOf(id);
            if (reported > 0 && reported > localEnd(id)) {
                lagging.set(id);
            }
        }
        return id -> !lagging.get(id) && isLocal(id);
    }

    private boolean findInRemotePartitions(
            EventId id, IntPredicate isSearched, EventVisitor visitor) throws IOException {
        IOException notServed = null;
        List<ReadRequest.PartitionBound> remoteParts = new ArrayList<>();
        for (int partitionId = 0; partitionId < partitioning.partitionCount(); partitionId++) {
            if (!isSearched.test(partitionId)) {
                try {
                    remoteParts.add(wholeOf(partitionId));
                } catch (PartitionUnreachableException | PartitionFailedException e) {
                    notServed = e;
                }
            }
        }
        if (find(id, remoteParts, visitor, timeout)) {
            return true;
        }
        if (notServed != null) {
            throw notServed;
        }
        return false;
    }

    /** Throws if a search has missed a partition that the local store could not serve. */
    private void requireForwarded(@Nullable IOException notServed) throws IOException {
        if (notServed == null) {
            return;
        }
        if (!(notServed instanceof PartitionFailedException failed
                && isForwarded(failed.partitionId()))) {
            throw notServed;
        }
        for (int partitionId = 0; partitionId < partitioning.partitionCount(); partitionId++) {
            if (!isForwarded(partitionId)) {
                requireOnline(partitionId);
            }
        }
    }

    /** Returns the bounds of the partitions whose watermark is not 0. */
    private static List<ReadRequest.PartitionBound> boundsOf(long[] watermarks) {
        return IntStream.range(0, watermarks.length)
                .filter(id -> watermarks[id] > 0)
                .mapToObj(id -> new ReadRequest.PartitionBound(id, watermarks[id]))
                .toList();
    }

    private ReadRequest.PartitionBound wholeOf(int partitionId) throws IOException {
        requireKnown(partitionId);
        return new ReadRequest.PartitionBound(partitionId, watermark(partitionId));
    }

    private boolean find(
            EventId id, List<ReadRequest.PartitionBound> parts, EventVisitor visitor, Duration wait)
            throws IOException {
        if (parts.isEmpty()) {
            return false;
        }
        try (ReadResponse.Found answer =
                others().search(parts, asked -> new ReadRequest.FindEvent(asked, id), wait)) {
            EventPage page = new EventPage(answer.events(), answer.reservation());
            if (!page.next()) {
                return false;
            }
            // A client that has seen an event must also see it when scanning the partition.
            if (known.raiseEnd(page.partitionId(), page.partitionSequence() + 1)) {
                onEndAdvanced.accept(page.partitionId());
            }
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
            remoteParts = extractRemote(watermarks.clone()); // a replica may have gone offline
        } catch (IOException e) {
            return RemoteReadFallback.after(
                    e, wait -> findStream(streamId, boundsOf(watermarks), wait));
        }
        if (findStream(streamId, remoteParts, timeout)) {
            return true;
        }
        requireForwarded(notServed);
        return false;
    }

    private boolean findStream(
            StreamId streamId, List<ReadRequest.PartitionBound> parts, Duration wait)
            throws IOException {
        RemoteReadClient.RequestFactory request =
                asked -> new ReadRequest.FindStream(asked, streamId);
        return !parts.isEmpty() && others().search(parts, request, wait).value() > 0;
    }

    // ---- Lists

    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        List<StreamListPage> pages =
                collect(
                        watermarks,
                        here -> store.listStreams(range, count, here),
                        asked -> new ReadRequest.ListStreams(asked, range, count),
                        StreamPageCodec::read);
        return pages.size() == 1 ? pages.getFirst() : StreamListPage.merge(pages, count);
    }

    private interface LocalListing<T> {
        T list(long[] watermarks) throws IOException;
    }

    /** Returns partial listings, taking each partition from exactly one replica. */
    private <T> List<T> collect(
            long[] watermarks,
            LocalListing<T> local,
            RemoteReadClient.RequestFactory request,
            Function<MessageReader, T> decoder)
            throws IOException {
        long[] here = watermarks.clone();
        List<MessageReader> responses = listRemotely(extractRemote(here), request, timeout);
        List<T> listings = new ArrayList<>();
        try {
            listings.add(local.list(here));
        } catch (IOException e) {
            responses.addAll(
                    RemoteReadFallback.after(
                            e, wait -> listRemotely(boundsOf(here), request, wait)));
        }
        responses.forEach(response -> listings.add(decoder.apply(response)));
        return listings;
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
            return NodeReader.super.countEvents(prefix, by, watermarks);
        }
        return sumCounts(
                prefix, by, watermarks, asked -> new ReadRequest.CountPrefix(asked, prefix));
    }

    private EventCounts sumCounts(
            byte[] prefix,
            EventGrouping by,
            long[] watermarks,
            RemoteReadClient.RequestFactory request)
            throws IOException {
        EventCountAccumulator tally = new EventCountAccumulator();
        collect(
                        watermarks,
                        here -> store.countEvents(prefix, by, here),
                        request,
                        EventCountsCodec::read)
                .forEach(tally::add);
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
                    || known.hasDiverged(partitionId)) {
                remoteParts.add(
                        new ReadRequest.PartitionBound(partitionId, watermarks[partitionId]));
                watermarks[partitionId] = 0;
            }
        }
        return remoteParts;
    }

    /** Fetches listings from the stream catalogues of other nodes. */
    private List<MessageReader> listRemotely(
            List<ReadRequest.PartitionBound> parts,
            RemoteReadClient.RequestFactory request,
            Duration wait)
            throws IOException {
        List<MessageReader> lists = new ArrayList<>();
        if (parts.isEmpty()) {
            return lists;
        }
        for (ReadResponse.Found answer : others().askAll(parts, request, wait)) {
            if (answer.value() < 0) {
                int bucketId = partitioning.bucketOf(parts.getFirst().partitionId());
                throw new StreamListNotReadyException(bucketId, (int) -answer.value());
            }
            lists.add(new MessageReader(answer.events()));
        }
        return lists;
    }
}
