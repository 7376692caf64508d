package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.testing.InlineWriteExecutors;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests remote reads by a node with an empty store from two nodes that have all events. */
@IntegrationTest
final class RemoteReadManagerTest {
    private static final int NODES = 3;
    private static final int EVENTS = 400;
    private static final int PAYLOAD_BYTES = 1_000;
    private static final int LARGE_BYTES = 600_000;
    private static final StreamId STREAM = StreamId.of("s");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(4, 2).withSegmentSizeBytes(4 << 20);

    private final List<EventStore> stores = new ArrayList<>();
    private final List<RemoteReadManager> nodes = new ArrayList<>();
    private final Set<Integer> dead = ConcurrentHashMap.newKeySet();
    private final AtomicInteger questions = new AtomicInteger();
    private final List<ReadRequest> sent = new CopyOnWriteArrayList<>();
    private int partitionId;
    private volatile boolean areSlow;

    /** True if the replicas do not read the start at the end of a request, as in protocol 14. */
    private volatile boolean ignoreStarts;

    private Duration timeout = Duration.ofMillis(200);
    private final AtomicInteger largeResponses = new AtomicInteger();
    private final List<EventId> ids = new ArrayList<>();

    @BeforeEach
    void fill() throws IOException {
        EventStore empty = InlineWriteExecutors.open(new MemoryDevice(), OPTIONS);
        EventStore full = InlineWriteExecutors.open(new MemoryDevice(), OPTIONS);
        stores.addAll(List.of(empty, full));
        byte[] name = "E".getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < EVENTS; i++) {
            AppendResult.Appended appended =
                    (AppendResult.Appended)
                            full.append(
                                    new NewEvent(
                                            STREAM,
                                            name,
                                            null,
                                            new ExpectedVersion.Any(),
                                            NewEvent.NOW,
                                            new byte[0],
                                            new byte[PAYLOAD_BYTES]));
            partitionId = appended.partitionId();
            ids.add(appended.events().getFirst().id());
        }
        for (int node = 0; node < NODES; node++) {
            nodes.add(open(node, node == 0 ? empty : full));
        }
        announcePartitions();
    }

    private void announcePartitions() {
        MessageWriter metadata = new MessageWriter(1).writeTypeCode(MessageKinds.METADATA);
        for (int id = 0; id < OPTIONS.partitioning().partitionCount(); id++) {
            long end = id == partitionId ? EVENTS : 0;
            new PartitionMetadata(id, 1, 1025, 1, EVENTS, end, List.of(1, 2)).write(metadata);
        }
        nodes.getFirst().onMessage(1, metadata.toBytes());
    }

    private RemoteReadManager open(int node, EventStore store) {
        int partitionCount = OPTIONS.partitioning().partitionCount();
        return new RemoteReadManager(
                new Member(node, node),
                OPTIONS.partitioning(),
                new ReplicaStateTable(partitionCount),
                store.engine().reader(),
                store.engine()::failureOf,
                (to, message) -> send(node, to, message),
                timeout,
                new ResponseMemoryLimiter(LARGE_BYTES * 3L / 2));
    }

    private boolean send(int from, int to, byte[] message) {
        if (dead.contains(to)) {
            return false;
        }
        if (from == 0) {
            questions.incrementAndGet();
            MessageReader in = new MessageReader(message);
            if (in.readTypeCode() == MessageKinds.READ) {
                var _ = in.readLong(); // the request number
                sent.add(ReadRequest.read(in));
            }
            if (ignoreStarts) { // the start 0 takes one byte
                nodes.get(to).onMessage(from, Arrays.copyOf(message, message.length - 1));
                return true;
            }
        } else if (areSlow) {
            CompletableFuture.delayedExecutor(1_100, TimeUnit.MILLISECONDS)
                    .execute(() -> nodes.get(to).onMessage(from, message));
            return true;
        } else if (message.length > LARGE_BYTES) {
            largeResponses.incrementAndGet();
        }
        nodes.get(to).onMessage(from, message);
        return true;
    }

    @AfterEach
    void close() throws IOException {
        nodes.forEach(RemoteReadManager::close);
        for (EventStore store : stores) {
            store.close();
        }
    }

    private NodeReader reader() {
        return nodes.getFirst().reader();
    }

    private static List<Long> upTo(long end) {
        return LongStream.range(0, end).boxed().toList();
    }

    @Test
    void readThatTakesOverASecond_isNotRestartedForever() throws IOException {
        timeout = Duration.ofSeconds(20);
        nodes.set(0, open(0, stores.getFirst())).close();
        MessageWriter metadata = new MessageWriter(1).writeTypeCode(MessageKinds.METADATA);
        new PartitionMetadata(partitionId, 1, 1025, 1, EVENTS, EVENTS, List.of(1)).write(metadata);
        nodes.getFirst().onMessage(1, metadata.toBytes());
        areSlow = true;

        assertThat(reader().streamVersion(STREAM, STREAM.defaultPartitionKey(), EVENTS))
                .isEqualTo(EVENTS - 1);
        assertThat(questions.get()).isLessThanOrEqualTo(2);
    }

    @Test
    void scanPartition_overSeveralPages_failsOverToAnotherReplica() throws IOException {
        List<Long> sequences = new ArrayList<>();
        boolean more =
                reader().scanPartition(
                                partitionId,
                                0,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                reader().watermark(partitionId),
                                event -> {
                                    sequences.add(event.partitionSequence());
                                    if (sequences.size() == EVENTS / 2) {
                                        dead.add(1);
                                    }
                                    return true;
                                });

        assertThat(more).isFalse();
        assertThat(sequences).isEqualTo(upTo(EVENTS));
        assertThat(questions.get())
                .isBetween(
                        EVENTS * PAYLOAD_BYTES / RemoteReadService.PAGE_BYTES,
                        2 * EVENTS * PAYLOAD_BYTES / RemoteReadService.PAGE_BYTES);
    }

    /** The scan covers one full response page and part of the next. */
    @Test
    void scanBackwards_returnsNewestFirst_andAContinuationPosition() throws IOException {
        ScanRange all = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);
        List<Long> sequences = new ArrayList<>();
        long next =
                reader().scanPartition(
                                partitionId,
                                all,
                                EVENTS - 7,
                                EVENTS,
                                event -> sequences.add(event.partitionSequence()));
        assertThat(next).isEqualTo(6);
        assertThat(sequences.reversed()).isEqualTo(LongStream.range(7, EVENTS).boxed().toList());

        List<Long> versions = new ArrayList<>();
        next =
                reader().scanStream(
                                STREAM,
                                STREAM.defaultPartitionKey(),
                                all.from(next),
                                100,
                                EVENTS,
                                event -> {
                                    versions.add(event.streamVersion());
                                    return versions.size() < 3;
                                });
        assertThat(versions).containsExactly(6L, 5L, 4L);
        assertThat(next).isEqualTo(3);
        assertThat(reader().scanPartition(partitionId, all.from(3), 4, EVENTS, _ -> true))
                .isEqualTo(ScanRange.NO_MORE);
    }

    /** A filtered scan returns after each response, which uses up the remote read budget. */
    @Test
    void filteredScan_continuesAcrossPages() throws IOException {
        EventSelection selection = new EventSelection(1, Long.MAX_VALUE);
        ScanRange rest = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false, selection);
        List<Long> sequences = new ArrayList<>();
        long next = 0;
        while (next != ScanRange.NO_MORE) {
            next =
                    reader().scanPartition(
                                    partitionId,
                                    rest,
                                    Long.MAX_VALUE,
                                    EVENTS,
                                    event -> sequences.add(event.partitionSequence()));
            rest = rest.from(next);
        }

        assertThat(sequences).isEqualTo(upTo(EVENTS));
    }

    @Test
    void scanStream_withLimit_reportsWhetherMoreEventsRemain() throws IOException {
        List<Long> versions = new ArrayList<>();
        assertThat(scanStream(10, 5, versions)).isTrue();
        assertThat(scanStream(EVENTS - 5, 5, versions)).isFalse();
        assertThat(scanStream(EVENTS, 5, versions)).isFalse();
        assertThat(versions).hasSize(10).contains(10L, 14L, EVENTS - 1L).doesNotContain(15L);
    }

    private boolean scanStream(long first, long count, List<Long> versions) throws IOException {
        return reader().scanStream(
                        STREAM,
                        STREAM.defaultPartitionKey(),
                        first,
                        Long.MAX_VALUE,
                        count,
                        EVENTS,
                        event -> versions.add(event.streamVersion()));
    }

    @Test
    void lookups_findEventsAndStreamsOnRemoteReplicas() throws IOException {
        assertThat(reader().get(ids.getLast(), _ -> true)).isTrue();
        assertThat(reader().get(new EventId(1, 2), _ -> true)).isFalse();
        assertThat(reader().streamVersion(STREAM, STREAM.defaultPartitionKey(), EVENTS))
                .isEqualTo(EVENTS - 1);
        assertThat(reader().streamVersion(STREAM, STREAM.defaultPartitionKey(), 7)).isEqualTo(6);
        long[] watermarks = new long[OPTIONS.partitioning().partitionCount()];
        watermarks[partitionId] = EVENTS;
        assertThat(reader().hasStream(STREAM, watermarks)).isTrue();
        assertThat(reader().hasStream(StreamId.of("t"), watermarks)).isFalse();
    }

    private StreamListPage listStreams() throws IOException {
        long[] watermarks = new long[OPTIONS.partitioning().partitionCount()];
        watermarks[partitionId] = EVENTS;
        return reader().listStreams(StreamNameRange.ALL, 10, watermarks);
    }

    @Test
    void listStreams_includesRemoteStreams() throws IOException {
        assertThat(listStreams().hasMore()).isFalse();
        assertThat(listStreams().streams())
                .singleElement()
                .satisfies(stream -> {
                    assertThat(stream.streamId()).isEqualTo(STREAM);
                    assertThat(stream.partitionId()).isEqualTo(partitionId);
                    assertThat(stream.lastVersion()).isEqualTo(EVENTS - 1);
                });
    }

    private EventCounts countEvents(String prefix) throws IOException {
        return countEvents(prefix, EventGrouping.NAME);
    }

    private EventCounts countEvents(String prefix, EventGrouping by) throws IOException {
        long[] watermarks = new long[OPTIONS.partitioning().partitionCount()];
        watermarks[partitionId] = EVENTS;
        return reader().countEvents(prefix.getBytes(StandardCharsets.UTF_8), by, watermarks);
    }

    @Test
    void countEvents_withSeveralRemoteReplicas_countsEachEventOnce() throws IOException {
        EventCounts counts = countEvents("");
        assertThat(counts.streams()).isEqualTo(1);
        assertThat(counts.events()).isEqualTo(EVENTS);
        assertThat(counts.groups().values()).containsExactly((long) EVENTS);
        assertThat(countEvents(STREAM.toString())).isEqualTo(counts);
        assertThat(countEvents("nosuch").events()).isZero();
    }

    @Test
    void countEvents_withPrefix_requestsTotalsOnly() throws IOException {
        assertThat(countEvents("s", EventGrouping.NONE))
                .isEqualTo(new EventCounts(1, EVENTS, new TreeMap<>()));
        assertThat(countEvents("t", EventGrouping.NONE).streams()).isZero();
        assertThat(sent).hasSize(2).hasOnlyElementsOfType(ReadRequest.CountPrefix.class);
    }

    @Test
    void localOnlyReader_throwsForRemotePartition() {
        assertThat(reader().isLocal(partitionId)).isFalse();
        assertThatThrownBy(() -> reader().localOnly().get(ids.getLast(), _ -> true))
                .isInstanceOf(WouldBlockException.class);
    }

    @Test
    void read_withoutAnyResponse_timesOut() {
        dead.addAll(List.of(1, 2));
        assertThatThrownBy(() -> reader().get(ids.getLast(), _ -> true))
                .isInstanceOf(PartitionUnreachableException.class)
                .hasMessageContaining("partition " + partitionId)
                .hasMessageContaining("[1, 2]");
    }

    @Test
    void read_beyondEndOfAllReplicas_failsInsteadOfReturningStaleData() {
        assertThatThrownBy(() ->
                        reader().streamVersion(STREAM, STREAM.defaultPartitionKey(), EVENTS + 1))
                .isInstanceOf(PartitionUnreachableException.class)
                .hasMessageContaining("has not caught up");
    }

    /** Appends two large events, of which the budget of the reading node holds one. */
    private byte[] appendLargeEvents() throws IOException {
        byte[] value = new byte[LARGE_BYTES];
        new Random(1).nextBytes(value);
        byte[] name = "E".getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < 2; i++) {
            NewEvent event =
                    new NewEvent(
                            STREAM,
                            name,
                            null,
                            new ExpectedVersion.Any(),
                            NewEvent.NOW,
                            new byte[0],
                            value);
            AppendResult.Appended appended = (AppendResult.Appended) stores.getLast().append(event);
            ids.add(appended.events().getFirst().id());
        }
        nodes.getFirst().onCommittedEnd(partitionId, EVENTS + 2);
        return value;
    }

    /** Reads a large event on a new thread, as each client does, and retains its metadata. */
    private StoredBytes keepLargeValue() throws Exception {
        List<StoredBytes> kept = new ArrayList<>();
        FutureTask<Boolean> read =
                new FutureTask<>(() ->
                        reader().withoutRetries()
                                .get(ids.getLast(), event -> kept.add(event.keepMetadata())));
        Thread.ofVirtual().start(read);
        assertThat(read.get()).isTrue();
        return kept.getFirst();
    }

    @Test
    void largeEvent_whileAnotherIsUnsent_isRejectedUntilThatIsReleased() throws Exception {
        byte[] value = appendLargeEvents();
        try (StoredBytes _ = keepLargeValue()) {
            assertThatThrownBy(this::keepLargeValue)
                    .hasCauseInstanceOf(PartitionUnreachableException.class)
                    .hasMessageContaining("may use 900000 bytes");
            assertThat(reader().get(ids.getFirst(), _ -> true)).as("a small event").isTrue();
        }
        try (StoredBytes kept = keepLargeValue()) {
            ByteBuffer copy = ByteBuffer.allocate(LARGE_BYTES - 1);
            kept.copy(1, copy);
            assertThat(copy.flip()).isEqualTo(ByteBuffer.wrap(value, 1, LARGE_BYTES - 1));
        }
        assertThat(largeResponses).hasValue(2);
    }

    @Test
    void scan_thatHoldsALargeEvent_mayLookAtTheNextOne() throws Exception {
        var _ = appendLargeEvents();
        List<StoredBytes> kept = new ArrayList<>();

        var _ =
                reader().scanPartition(
                                partitionId,
                                EVENTS,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                EVENTS + 2,
                                event -> kept.add(event.keepPayload()));

        assertThat(kept).hasSize(2);
        assertThatThrownBy(() -> reader().withoutRetries().get(ids.getLast(), _ -> true))
                .as("only one response may exceed the limit")
                .isInstanceOf(PartitionUnreachableException.class);
        kept.forEach(StoredBytes::close);
        keepLargeValue().close();
    }

    private List<Long> readPrefetched(long first, long last, long end) throws IOException {
        NodeReader batching = reader().withBatching();
        batching.prefetch(Stream.of(PartitionScan.of(partitionId, 0, end)), 10, IndexQuery.ALL);
        List<Long> sequences = new ArrayList<>();
        assertThat(
                        batching.scanPartition(
                                partitionId,
                                first,
                                last,
                                Long.MAX_VALUE,
                                end,
                                event -> sequences.add(event.partitionSequence())))
                .isFalse();
        return sequences;
    }

    @Test
    void prefetch_answersScansOfManyPartitionsWithOneRequest() throws IOException {
        EventStore full = stores.getLast();
        for (int i = 0; i < 40; i++) {
            full.append(
                    new NewEvent(
                            StreamId.of("other-" + i),
                            new byte[] {'E'},
                            null,
                            new ExpectedVersion.Any(),
                            NewEvent.NOW,
                            new byte[0],
                            new byte[0]));
        }
        long[] ends = full.engine().reader().watermarks(full.partitioning());
        NodeReader batching = reader().withBatching();
        batching.prefetch(
                IntStream.range(0, ends.length)
                        .mapToObj(id -> PartitionScan.of(id, ends[id] - 3, ends[id])),
                12,
                IndexQuery.ALL);
        for (int id = 0; id < ends.length; id++) {
            List<Long> sequences = new ArrayList<>();
            batching.scanPartition(
                    id,
                    ends[id] - 2,
                    ends[id] - 2,
                    9,
                    ends[id],
                    event -> sequences.add(event.partitionSequence()));
            assertThat(sequences).containsExactly(ends[id] - 2);
        }
        assertThat(sent).hasSize(1);
    }

    @Test
    void scanBeyondThePrefetchedEvents_fetchesGrowingBatches_andLargeEventsSingly()
            throws IOException {
        var _ = appendLargeEvents();
        assertThat(readPrefetched(0, EVENTS + 1, EVENTS + 2)).isEqualTo(upTo(EVENTS + 2));
        assertThat(sent).filteredOn(ReadRequest.ScanBatch.class::isInstance).hasSize(3);
    }

    @Test
    void handedOverPrefetch_servesTheNextReply_unlessTheWatermarkHasChanged() throws IOException {
        NodeReader first = reader().withBatching();
        first.prefetch(Stream.of(PartitionScan.of(partitionId, 0, 100)), 10, IndexQuery.ALL);
        NodeReader second = Objects.requireNonNull(first.transferPrefetchedEvents());
        List<Long> sequences = new ArrayList<>();
        EventVisitor visitor = event -> sequences.add(event.partitionSequence());

        second.prefetch(Stream.of(PartitionScan.of(partitionId, 3, 100)), 10, IndexQuery.ALL);
        second.scanPartition(partitionId, 3, 4, 2, 100, visitor);
        assertThat(sent).hasSize(1);

        second.prefetch(Stream.of(PartitionScan.of(partitionId, 5, 101)), 10, IndexQuery.ALL);
        second.scanPartition(partitionId, 5, 6, 2, 101, visitor);
        assertThat(sent).hasSize(2);
        assertThat(sequences).containsExactly(3L, 4L, 5L, 6L);
        assertThat(first.transferPrefetchedEvents()).isNull();
    }

    @Test
    void prefetch_fromAFailedNode_fallsBackToSingleReads() throws IOException {
        dead.add(1);
        assertThat(readPrefetched(3, 4, EVENTS)).containsExactly(3L, 4L);
    }

    @Test
    @SystemTest
    void scanOfManyExpiredEvents_takesSeveralRequests_andPausesOnlyWithABudget()
            throws IOException {
        timeout = Duration.ofSeconds(20); // each request skips thousands of events
        nodes.set(0, open(0, stores.getFirst())).close();
        announcePartitions();
        long end = appendExpiredEvents(25_000);
        ScanRange rest = ScanRange.ascending(EVENTS, end - 1);
        List<Long> sequences = new ArrayList<>();
        EventVisitor visitor = event -> sequences.add(event.partitionSequence());

        assertThat(reader().scanPartition(partitionId, rest, 5, end, visitor))
                .isEqualTo(ScanRange.NO_MORE);
        assertThat(sent.stream().distinct()).hasSize(3); // a slow request is repeated
        ScanRange back = new ScanRange(0, end - 2, /* isBackwards= */ true);
        var _ = reader().scanPartition(partitionId, back, 1, end, visitor);
        assertThat(sequences).containsExactly(end - 1, EVENTS - 1L);

        NodeReader batching = reader().withBatching();
        batching.prefetch(
                Stream.of(PartitionScan.of(partitionId, EVENTS, end)), 10, IndexQuery.ALL);
        for (NodeReader each : List.of(reader(), batching)) {
            ScanSkipBudget skips = new ScanSkipBudget();
            assertThat(
                            each.scanPartition(
                                    partitionId,
                                    rest,
                                    5,
                                    end,
                                    ScanSkipPolicy.NONE.withBudget(skips),
                                    visitor))
                    .isEqualTo(EVENTS + ScanSkipBudget.SLICE_STEPS);
            assertThat(skips.isExhausted()).isTrue();
        }
    }

    @Test
    void findLoss_omitsTheLastVersions() throws IOException {
        long end = appendExpiredEvents(1_000);

        assertThat(reader().findLoss(partitionId, 0, end))
                .isEqualTo(new ExpiredRange(end, ExpiredRange.NONE, List.of()));
    }

    @Test
    void scansWithAStart_receiveTheEventsOfLaterTrims() throws IOException {
        long end = trimAllEvents();
        NodeReader early = reader().since(0);
        NodeReader batching = early.withBatching().withoutRetries();
        batching.prefetch(Stream.of(PartitionScan.of(partitionId, 0, end)), 10, IndexQuery.ALL);
        List<Long> versions = new ArrayList<>();

        early.scanStream(
                STREAM,
                STREAM.defaultPartitionKey(),
                0,
                2,
                9,
                end,
                event -> versions.add(event.streamVersion()));

        assertThat(versions).isEqualTo(upTo(3));
        assertThat(sequencesOf(early, end)).isEqualTo(upTo(end));
        assertThat(sequencesOf(batching, end)).isEqualTo(upTo(end));
        assertThat(sequencesOf(batching.since(ScanRange.NO_START), end)).containsExactly(end - 1);
        assertThat(sequencesOf(reader().since(System.currentTimeMillis() + 60_000), end))
                .containsExactly(end - 1);
    }

    @Test
    void trimHorizon_isThatOfTheReplica() throws IOException {
        long before = stores.getLast().engine().reader().trimHorizonMillis(partitionId);

        assertThat(reader().trimHorizonMillis(partitionId))
                .isBetween(
                        before, stores.getLast().engine().reader().trimHorizonMillis(partitionId));
    }

    @Test
    void replicaThatIgnoresTheStart_raisesTheHorizonAboveAllTrims() throws IOException {
        long end = trimAllEvents();
        long trimmedMillis = System.currentTimeMillis();
        ignoreStarts = true;
        assertThat(sequencesOf(reader().since(0), end)).containsExactly(end - 1);
        ignoreStarts = false;
        assertThat(sequencesOf(reader().since(0), end)).isEqualTo(upTo(end));

        assertThat(reader().trimHorizonMillis(partitionId)).isGreaterThanOrEqualTo(trimmedMillis);
    }

    /** Deletes the stream, and returns the end of its partition. */
    private long trimAllEvents() throws IOException {
        assertThat(stores.getLast().trimAll(STREAM)).isEqualTo(EVENTS);
        return EVENTS + 1;
    }

    private List<Long> sequencesOf(NodeReader reader, long end) throws IOException {
        List<Long> sequences = new ArrayList<>();
        reader.scanPartition(
                partitionId,
                0,
                end - 1,
                Long.MAX_VALUE,
                end,
                event -> sequences.add(event.partitionSequence()));
        return sequences;
    }

    @Test
    void filterThatEveryEventPasses_fillsAPageFromSeveralResponses() throws IOException {
        ScanRange all =
                ScanRange.ascending(0, EVENTS).selecting(new EventSelection(0, Long.MAX_VALUE));

        assertThat(reader().scanPartition(partitionId, all, 300, EVENTS, _ -> true)).isEqualTo(300);
    }

    @Test
    void largeEvent_afterExpiredEventsOfItsTransaction_doesNotPauseABatchedScan()
            throws IOException {
        int expired = 2 * ScanSkipBudget.MIN_RUN;
        List<NewEvent> transaction = new ArrayList<>();
        transaction.add(NewEvent.of("live", "E", ""));
        transaction.addAll(Collections.nCopies(expired, NewEvent.of("old", "E", "")));
        transaction.add(NewEvent.of("live", "E", "x".repeat(40_000)));
        EventStore full = stores.getLast();
        full.append(STREAM.defaultPartitionKey(), transaction);
        long end = (long) EVENTS + transaction.size();
        NewEvent tombstone =
                ExpiryTombstoneFactory.createPrefixExpiry(partitionId, "old", List.of(), 0, end);
        full.append(Tombstone.partitionKeyOf(partitionId), List.of(tombstone));
        NodeReader batching = reader().withBatching();
        batching.prefetch(
                Stream.of(PartitionScan.of(partitionId, EVENTS, end + 1)), 10, IndexQuery.ALL);
        List<Long> sequences = new ArrayList<>();
        ScanSkipBudget skips = new ScanSkipBudget();

        var _ =
                batching.scanPartition(
                        partitionId,
                        ScanRange.ascending(EVENTS, end),
                        2,
                        end + 1,
                        ScanSkipPolicy.NONE.withBudget(skips),
                        event -> sequences.add(event.partitionSequence()));

        assertThat(sequences).containsExactly((long) EVENTS, end - 1);
        assertThat(skips.isExhausted()).isFalse();
    }

    /** Appends events and their tombstone to the partition, and returns its end. */
    private long appendExpiredEvents(int count) throws IOException {
        EventStore full = stores.getLast();
        NewEvent event =
                new NewEvent(
                        StreamId.of("old"),
                        new byte[] {'E'},
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[0]);
        for (int i = 0; i < count / 1_000; i++) {
            full.append(STREAM.defaultPartitionKey(), Collections.nCopies(1_000, event));
        }
        NewEvent tombstone =
                ExpiryTombstoneFactory.createPrefixExpiry(
                        partitionId, "old", List.of(), 0, EVENTS + count);
        full.append(Tombstone.partitionKeyOf(partitionId), List.of(tombstone));
        return full.engine().reader().watermark(partitionId);
    }

    @Test
    void prefetch_beyondTheEndOfAllReplicas_hidesNoFailure() {
        assertThatThrownBy(() -> readPrefetched(0, 1, EVENTS + 1))
                .hasMessageContaining("has not caught up");
    }
}
