package io.sierra.consumers.groups.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.groups.delivery.RetryQuota.Load;
import io.sierra.consumers.groups.delivery.RetryReader.Batch;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.Attempts;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.RetryPositionFinder;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.server.testing.ManualClock;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ScanSkipBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order of retries, and how a failed stream is found and read from its cursor. */
final class RetryReaderTest {
    /** The stream of each sequence in the only partition. */
    private static final List<String> LOG =
            List.of("a", "b", "c", "d", "e", "a", "客户", "a", "客户", "b");

    private static final PartitionKey CHOSEN_KEY = StreamId.of("other").defaultPartitionKey();
    private static final long NOW_MILLIS = 100;

    private static LocalNode node;

    private FailedStreams streams = FailedStreams.NONE;
    private EventFilter filter = _ -> true;
    private RetryReader.Sink sink = (_, _) -> true;
    private boolean startsWithLongestDue;
    private long end = LOG.size();

    @BeforeAll
    static void appendEvents(@TempDir Path directory) throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
        node = LocalNode.open(NodeOptions.in(directory).withStore(store));
        for (String id : LOG) {
            PartitionKey key = id.equals("客户") ? CHOSEN_KEY : StreamId.of(id).defaultPartitionKey();
            append(key, List.of(NewEvent.of(id, "E", "")));
        }
    }

    private static void append(PartitionKey key, List<NewEvent> events) {
        var append = new Command.AppendMany(key, events, List.of());
        assertThat(BlockingAppend.append(node, append)).isInstanceOf(AppendResult.Appended.class);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    /** Returns a stream whose first event has been rejected. */
    private static FailedStream delayed(String id, int rejections, long dueMillis) {
        Attempts attempts = new Attempts(rejections, /* uncounted= */ rejections, 0, 0, null);
        return new FailedStream(id, 0, LOG.indexOf(id), 1, State.DELAYED, dueMillis, attempts);
    }

    private static FailedStream resuming(String id, long sequence, long version) {
        return delayed(id, 1, 0).advancedTo(sequence, version);
    }

    private void add(FailedStream... added) {
        for (FailedStream stream : added) {
            streams = streams.withStream(stream);
        }
    }

    private Batch read(long maxEvents, Load load) throws IOException {
        RetryQuota offer =
                new RetryQuota(
                        Map.of(0, new RetryQuota.Partition(streams, end)),
                        NOW_MILLIS,
                        /* probes= */ 1,
                        /* idleProbes= */ 9,
                        /* hasResuming= */ true,
                        /* hadProbe= */ false,
                        startsWithLongestDue);
        return new RetryReader(
                        node,
                        /* startMillis= */ 0,
                        filter,
                        offer,
                        sink,
                        new HashMap<>(),
                        new ManualClock())
                .read(maxEvents, load, _ -> end);
    }

    private List<String> streamsAt(Load load) throws IOException {
        return read(9, load).events().stream().map(each -> each.progress().stream()).toList();
    }

    private static List<Long> sequencesOf(Batch batch) {
        return batch.events().stream().map(RetriedEvent::sequence).toList();
    }

    @Test
    void firstRetries_precedeTheOthers_andUseTheFreeRoomOfAPage() throws IOException {
        add(delayed("a", 2, 20), delayed("b", 7, 10), delayed("c", 1, 30));
        add(delayed("d", 1, NOW_MILLIS), delayed("e", 1, NOW_MILLIS + 1));
        add(delayed("客户", 2, NOW_MILLIS + 1));

        assertThat(streamsAt(Load.IDLE)).containsExactly("d", "c", "b", "a");
        assertThat(streamsAt(Load.CAUGHT_UP)).containsExactly("d", "c");
        assertThat(streamsAt(Load.BACKLOG)).containsExactly("d");
        assertThat(streams.inState(State.DELAYED)).hasSize(6);
    }

    @Test
    void requestedRetries_delayNoLaterFirstRetry_andIgnoreAClockThatIsAhead() throws IOException {
        add(delayed("a", 1, 10), delayed("b", 7, 999).retryOnRequest(20), delayed("c", 1, 30));
        add(delayed("d", 7, 999).retryOnRequest(NOW_MILLIS + 1));

        assertThat(streamsAt(Load.IDLE)).containsExactly("d", "c", "b", "a");
    }

    @Test
    void retryOfAllStreams_keepsAFirstRetryAhead() throws IOException {
        add(delayed("a", 7, 999).retryOnRequest(20), delayed("b", 1, 999).retryOnRequest(20));

        assertThat(streamsAt(Load.IDLE)).containsExactly("b", "a");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void longestDueStream_comesFirstInItsTurn_andOnlyOnce(int rejections) throws IOException {
        add(delayed("a", rejections, 10), delayed("b", 2, 20), delayed("c", 1, 30));
        startsWithLongestDue = true;

        assertThat(streamsAt(Load.IDLE)).containsExactly("a", "c", "b");
        assertThat(streamsAt(Load.BACKLOG)).containsExactly("a");
    }

    @Test
    void retry_hasOnlyTheFailedEvent_andLeadsToTheNextEvent() throws IOException {
        add(delayed("a", 1, 0));

        Batch batch = read(9, Load.IDLE);

        assertThat(sequencesOf(batch)).containsExactly(0L);
        assertThat(batch.events().getFirst().progress().next()).isEqualTo(5);
        assertThat(batch.failedEventCount()).isOne();
        assertThat(batch.hasMore()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2, 50})
    void resumingStream_startsAtItsSequence_whateverItsVersion(long version) throws IOException {
        add(resuming("a", 1, version));

        Batch batch = read(9, Load.IDLE);

        assertThat(sequencesOf(batch)).containsExactly(5L, 7L);
        assertThat(batch.events().getLast().progress().next()).isEqualTo(end);
        assertThat(batch.failedEventCount()).isZero();
        assertThat(batch.hasMore()).isFalse();
    }

    @Test
    void resumingStream_stopsAtTheLimit_andAtThePartitionsReader() throws IOException {
        add(resuming("a", 1, 1));
        assertThat(sequencesOf(read(1, Load.IDLE))).containsExactly(5L);

        end = 7;
        assertThat(sequencesOf(read(9, Load.IDLE))).containsExactly(5L);

        end = RetryReader.UNREADABLE;
        assertThat(read(9, Load.IDLE).events()).isEmpty();
    }

    @Test
    void streamWithoutSelectedEvents_advancesWithoutADelivery() throws IOException {
        add(resuming("a", 1, 1));
        filter = _ -> false;

        Batch batch = read(9, Load.IDLE);

        assertThat(batch.events()).isEmpty();
        assertThat(batch.skipped()).extracting(StreamRetryProgress::next).containsExactly(end);
    }

    @Test
    void suspect_isAloneInItsBatch() throws IOException {
        add(delayed("a", 2, 10).markPoisonSuspect(0), delayed("b", 2, 20));
        assertThat(streamsAt(Load.IDLE)).containsExactly("a");

        add(delayed("c", 2, 5));
        assertThat(streamsAt(Load.IDLE)).containsExactly("c");
    }

    @Test
    void eventThatDoesNotFit_asksForRoom_andStaysAtTheCursor() throws IOException {
        add(delayed("a", 1, 0));
        sink = (_, _) -> false;

        Batch batch = read(9, Load.IDLE);

        assertThat(batch.needsRoom()).isTrue();
        assertThat(batch.skipped()).isEmpty();
    }

    @Test
    void streamWithAChosenKey_isRead() throws IOException {
        add(resuming("客户", 7, 1));

        assertThat(sequencesOf(read(9, Load.IDLE))).containsExactly(8L);
    }

    @Test
    void searchForAChosenKey_pausesAmongManyExpiredEvents_andContinues() throws IOException {
        long first = LOG.size();
        int expired = ScanSkipBudget.SLICE_STEPS + 1_000;
        for (int i = 0; i < expired / 1_000; i++) {
            append(CHOSEN_KEY, Collections.nCopies(1_000, NewEvent.of("old", "E", "")));
        }
        long last = first + expired;
        append(CHOSEN_KEY, List.of(NewEvent.of("late", "E", "")));
        append(
                Tombstone.partitionKeyOf(0),
                List.of(
                        ExpiryTombstoneFactory.createPrefixExpiry(
                                0, "old", List.of(), first, last)));
        end = last + 2;
        FailedStream stream = delayed("a", 1, 0);
        add(new FailedStream("late", 0, first + 1, 1, State.DELAYED, 0, stream.attempts()));

        Batch batch = read(9, Load.IDLE);

        long paused = first + ScanSkipBudget.SLICE_STEPS;
        assertThat(batch.events()).isEmpty();
        assertThat(batch.skipped()).extracting(StreamRetryProgress::next).containsExactly(paused);
        add(new FailedStream("late", 0, paused, 1, State.DELAYED, 0, stream.attempts()));
        assertThat(sequencesOf(read(9, Load.IDLE))).containsExactly(last);
    }

    @Test
    void finder_searchesTheKeyWithinItsBounds_andLowersAReusedVersion() throws IOException {
        var finder = new RetryPositionFinder(node, node.reader(), 0, resuming("客户", 8, 50), end);

        assertThat(finder.searchPartitionKey(end, _ -> true, _ -> {})).isEqualTo(CHOSEN_KEY);
        assertThat(finder.searchPartitionKey(end, _ -> false, _ -> {})).isNull();
        assertThat(finder.searchPartitionKey(8, _ -> true, _ -> {})).isNull();
        assertThat(finder.safeStartVersion(CHOSEN_KEY)).isOne();
    }
}
