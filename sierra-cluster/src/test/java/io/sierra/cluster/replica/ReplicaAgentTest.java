package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.routing.CommitVisibility;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives a bucket thread's event loop step by step, with a simulated second node. */
final class ReplicaAgentTest {
    private static final Member SELF = new Member(1, 11);
    private static final Member OTHER = new Member(0, 10);
    private static final long TERM = 1_024;
    private static final long TICK_NANOS = 20_000_000;

    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 1);

    private final MemoryDevice disk = MemoryDevice.copyingOnWrite();
    private final List<ReplicationMessage> sent = new ArrayList<>();
    private final ReplicaStateTable table = new ReplicaStateTable(2);
    private final Map<Integer, AppendRouter> routers = new HashMap<>();
    private StoreEngine store;
    private ReplicaAgent agent;
    private long now;
    private @Nullable TermReport reportedAtLastMessage;

    /** Makes every request slow, because the agent reads the clock between requests. */
    private long nanosPerClockRead;

    private int lastId;

    /** Number of leadership transfer requests sent to the other node. */
    private int campaigns;

    @BeforeEach
    void start() throws IOException {
        start(/* pendingBytes= */ 1 << 20);
    }

    private void start(int pendingBytes) throws IOException {
        store = StoreEngine.openReplica(disk, OPTIONS, InstantSource.system());
        ReplicaManager replicas =
                new ReplicaManager(
                        store.partitioning(),
                        store.buckets(),
                        /* threads= */ 1,
                        new ReplicaContext(
                                SELF,
                                (_, messages) -> noteSent(ByteBuffer.wrap(messages)),
                                table,
                                _ -> {},
                                _ -> {},
                                InstantSource.system(),
                                new Random(1),
                                new ReplicaMemoryLimits(1 << 20, pendingBytes, 1 << 20),
                                LogCopyThrottle.NONE,
                                ReplicationTimeouts.DEFAULT),
                        () -> now += nanosPerClockRead);
        agent = replicas.agents().getFirst();
        assertThat(doWork()).isZero();
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private boolean noteSent(ByteBuffer messages) {
        while (messages.hasRemaining()) {
            MessageCodec.Envelope envelope = MessageCodec.read(messages);
            if (envelope.partitionId() == 0) {
                sent.add(envelope.message());
                reportedAtLastMessage = table.termReportOf(0);
            }
        }
        return true;
    }

    private int doWork() {
        now += TICK_NANOS;
        return agent.doWork(now);
    }

    private void receive(ReplicationMessage message) {
        agent.receive(
                OTHER.node(),
                List.of(
                        new MessageCodec.Envelope(
                                0, OTHER.incarnation(), SELF.incarnation(), message)),
                /* lengthBytes= */ 100);
    }

    @Test
    void promise_isReportedToReadBarriersBeforeItIsSent() {
        receive(new ReplicationMessage.Prepare(TERM));

        doWork();

        assertThat(sent).singleElement().isInstanceOf(ReplicationMessage.Promise.class);
        assertThat(reportedAtLastMessage).isEqualTo(new TermReport(SELF, TERM, List.of(), 0));
    }

    @Test
    void fencedReplica_reportsNothingToReadBarriers() {
        assertThat(table.termReportOf(0)).isNotNull();

        agent.setFenced(true);
        doWork();

        assertThat(table.termReportOf(0)).isNull();
    }

    @Test
    void voteRequest_onFullDisk_isAnsweredOnceSpaceIsFreed() {
        disk.setUsableBytes(0);
        receive(new ReplicationMessage.Prepare(TERM));
        assertThat(doWork()).as("work, for what has come").isPositive();
        assertThat(doWork()).as("work, though nothing can be done").isZero();
        assertThat(sent).isEmpty();
        disk.setUsableBytes(1 << 30);
        doWork();
        assertThat(sent)
                .containsExactly(new ReplicationMessage.Promise(TERM, TERM, new TermIndex(0, 0)));
    }

    @Test
    void queuedHistory_doesNotHideThatItsSenderIsDown() throws IOException {
        try (StoreEngine leader =
                StoreEngine.openReplica(new MemoryDevice(), OPTIONS, InstantSource.system())) {
            EncodedEntry start =
                    Objects.requireNonNull(
                            leader.bucket(0)
                                    .replicatedLogs()
                                    .appendControlEntry(
                                            0, FrameKind.TERM_START, TERM, new byte[0]));
            receive(
                    new ReplicationMessage.Append(
                            TERM,
                            new ReplicationMessage.Round(1, 1),
                            new TermIndex(0, 0),
                            List.of(new ReplicatedEntry(start)),
                            /* watermark= */ 1));
        }
        agent.onNodeDown(OTHER.node());
        doWork();

        receive(new ReplicationMessage.Probe(/* term= */ 0, /* handOver= */ false));
        doWork();

        assertThat(sent)
                .contains(
                        new ReplicationMessage.ProbeOk(
                                0, TERM, new TermIndex(TERM, 1), /* leaderAlive= */ false));
    }

    @Test
    void leaderWithHigherCommitIndex_isReflectedInReplicationLag() {
        receive(
                new ReplicationMessage.Append(
                        TERM,
                        new ReplicationMessage.Round(1, 1),
                        new TermIndex(30, TERM),
                        List.of(),
                        /* watermark= */ 30));
        doWork();
        doWork();
        assertThat(table.replicaStateOf(0).lag()).isEqualTo(30);
    }

    /** A vote written to the deleted file would be lost at the next restart. */
    @Test
    void deletedSegmentFile_stopsReplication() throws IOException {
        disk.delete(new SegmentId(0, 0, 0).dataFile());
        passSecondsWithAnswers(1);
        receive(new ReplicationMessage.Prepare(TERM));
        passSecondsWithAnswers(1);
        assertThat(store.bucket(0).failure()).contains("was deleted");
        assertThat(sent).isEmpty();
    }

    /** Acknowledges the sent APPENDs as if the other node had stored every entry. */
    private void answerAppends() {
        List<ReplicationMessage> messages = List.copyOf(sent);
        sent.clear();
        for (ReplicationMessage message : messages) {
            campaigns += message instanceof ReplicationMessage.Campaign ? 1 : 0;
            if (message instanceof ReplicationMessage.Append append) {
                long match = append.previous().index() + append.entries().size();
                long term = append.term();
                receive(new ReplicationMessage.Ack(term, append.round(), term, true, match, match));
            }
        }
    }

    @Test
    void append_whileLeaderStepsDown_hasUnknownOutcome() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        for (int i = 0; i < 100; i++) {
            doWork();
            answerAppends();
        }
        while (sent.isEmpty()) {
            doWork();
        }
        now += TimeUnit.SECONDS.toNanos(10); // long enough for the leader to lose its quorum
        List<AppendResult> results = new ArrayList<>();
        assertThat(agent.offer(append(results))).isNull();
        doWork();
        assertThat(results)
                .containsExactly(new AppendResult.Refused(new Failure.OutcomeUnknown(0)));
    }

    @Test
    void leaderWithFullDisk_defersAppendsToNextLeader() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        fillDisk();
        assertThat(agent.lacksRoom()).isTrue();
    }

    /** Appends to a full disk until the leader defers an append to the next leader. */
    private void fillDisk() {
        disk.setUsableBytes(0);
        List<AppendResult> results = new ArrayList<>();
        while (!results.contains(new AppendResult.Refused(new Failure.NoLeader(0)))) {
            assertThat(agent.offer(append(results))).isNull();
            passSecondsWithAnswers(0);
        }
    }

    /** The second append needs no disk space to fail with a version conflict. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leaderWithFullDisk_validatesNoAppendThatFollowsADeferredAppend(boolean isForwarded) {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        AppendRouter router = routerOf(isForwarded ? OTHER : SELF);
        List<AppendResult> results = new ArrayList<>();
        assertThat(router.offer(append(results))).isNull(); // its result allows pipelining
        passSecondsWithAnswers(1);
        fillDisk();
        passSecondsWithAnswers(1);
        long length = store.bucket(0).watermark(0).endSequence();

        assertThat(router.offer(appendAfter(length - 1, results))).isNull();
        assertThat(router.offer(appendAfter(length, results))).isNull();
        passSecondsWithAnswers(1);
        assertThat(results).as("results before the retry").hasSize(1);

        disk.setUsableBytes(1 << 30);
        passSecondsWithAnswers(2);
        router.onTick(now);
        passSecondsWithAnswers(1);
        assertThat(results).hasSize(3).hasOnlyElementsOfType(AppendResult.Appended.class);
    }

    /** Advancing the clock without an iteration simulates a thread that is blocked on the disk. */
    @Test
    void hungDisk_isReportedAsStallWithItsDuration() {
        Bucket bucket = store.buckets().getFirst();
        assertThat(agent.stallOf(bucket, TimeUnit.SECONDS.toNanos(10))).isNull();
        now += TimeUnit.SECONDS.toNanos(12);
        assertThat(agent.stallOf(bucket, TimeUnit.SECONDS.toNanos(10)))
                .isEqualTo("the disk has not responded for 12 s");
    }

    @Test
    void hungDisk_queuesNoFurtherLargeAppends() {
        List<AppendResult> results = new ArrayList<>();
        assertThat(agent.offer(append(results))).isNull();
        assertThat(agent.offer(append(results))).isNull();

        now += TimeUnit.SECONDS.toNanos(9);
        assertThat(agent.offer(append(results))).isEqualTo(new Failure.MailboxFull(0));

        doWork();
        assertThat(agent.offer(append(results))).isNull();
    }

    /** No appends arrive, so the periodic check must notice the freed space. */
    @Test
    void freedDiskSpace_isDetectedWithoutAppends() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        disk.setUsableBytes((32 << 20) + StoreOptions.MIN_SEGMENT_BYTES / 2);
        while (!agent.lacksRoom()) {
            assertThat(agent.offer(append(new ArrayList<>()))).isNull();
            passSecondsWithAnswers(0);
        }
        disk.setUsableBytes(1 << 30);
        passSecondsWithAnswers(2);
        assertThat(agent.lacksRoom()).isFalse();
    }

    /** A retry of a stored event needs no disk space, so it still succeeds. */
    @Test
    void quorumOfFullDisks_rejectsNewAppendsImmediately() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        List<AppendResult> results = new ArrayList<>();
        AppendRequest stored = append(results);
        assertThat(agent.offer(stored)).isNull();
        passSecondsWithAnswers(1);
        agent.setFullNodes(Map.of(SELF.node(), 500L, OTHER.node(), 400L));
        assertThat(agent.offer(stored)).isNull();
        assertThat(agent.offer(append(results))).isNull();
        passSecondsWithAnswers(1);
        assertThat(results)
                .containsExactlyInAnyOrder(
                        results.getFirst(),
                        results.getFirst(),
                        new AppendResult.Refused(new Failure.DiskFull(400)));
        assertThat(campaigns).isZero();
    }

    /** Runs the agent for the given time plus one iteration, acknowledging all APPENDs. */
    private void passSecondsWithAnswers(int seconds) {
        for (int i = 0; i <= seconds * TimeUnit.SECONDS.toNanos(1) / TICK_NANOS; i++) {
            doWork();
            answerAppends();
        }
    }

    /** The commit index must reach the disk, or a restored copy could drop a committed event. */
    @Test
    void continuouslyWrittenBucket_persistsCommitIndexOfIdlePartition() throws IOException {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER), 1, List.of(SELF)));
        passSecondsWithAnswers(1);
        List<AppendResult> results = new ArrayList<>();
        assertThat(agent.offer(append(results))).isNull();
        for (int i = 0; i < 600; i++) {
            if (i % 20 == 10) {
                assertThat(agent.offer(append("orders", results))).isNull();
            }
            passSecondsWithAnswers(0);
        }
        assertThat(results).hasSize(31).hasOnlyElementsOfType(AppendResult.Appended.class);
        try (StoreEngine later =
                StoreEngine.openReplica(
                        disk.crashLosingAllUnsynced(), OPTIONS, InstantSource.system())) {
            assertThat(later.bucket(0).watermark(0).endSequence()).isEqualTo(1);
        }
    }

    /** The prefetch for a group finds nothing, because the indexes hold only committed events. */
    @Test
    void groupedAppends_seeEarlierVersionsAndIds_beforeAndAfterTheCommit() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        List<AppendResult> first = new ArrayList<>();
        List<AppendResult> second = new ArrayList<>();
        List<AppendResult> conflicts = new ArrayList<>();
        Runnable offerGroup =
                () -> {
                    offer(1, new ExpectedVersion.Empty(), first);
                    offer(2, new ExpectedVersion.Exactly(0), second);
                    offer(3, new ExpectedVersion.Exactly(0), conflicts);
                    offer(1, new ExpectedVersion.Empty(), first);
                };

        offerGroup.run();
        doWork();
        offerGroup.run();
        doWork();
        assertThat(first).isEmpty();
        passSecondsWithAnswers(1);
        offer(2, new ExpectedVersion.Exactly(0), second); // a single append is not prefetched
        passSecondsWithAnswers(1);
        offerGroup.run();
        passSecondsWithAnswers(1);

        assertThat(first).hasSize(6).containsOnly(first.getFirst());
        assertThat(second).hasSize(4).containsOnly(second.getFirst());
        assertThat(conflicts)
                .hasSize(3)
                .allMatch(result ->
                        result instanceof AppendResult.Refused(Failure.WrongExpectedVersion _));
        assertThat(store.bucket(0).watermark(0).endSequence()).isEqualTo(2);
    }

    @Test
    void slowRetries_doNotSuppressHeartbeatsOrReplies() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        List<AppendResult> results = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            offer(1, new ExpectedVersion.Empty(), results);
        }

        drainSlowly(results, 100);

        assertThat(results)
                .hasOnlyElementsOfType(AppendResult.Appended.class)
                .containsOnly(results.getFirst());
    }

    /** Appends wait in the replica while too many bytes are uncommitted. */
    @Test
    void slowRetriesThatWereHeldBack_doNotSuppressHeartbeatsOrReplies() throws IOException {
        store.close();
        start(/* pendingBytes= */ 1);
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF, OTHER)));
        passSecondsWithAnswers(1);
        List<AppendResult> results = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            offer(1, new ExpectedVersion.Empty(), results);
        }
        doWork();
        assertThat(agent.queuedAppendCount()).isZero();

        drainSlowly(results, 100);

        assertThat(results)
                .hasOnlyElementsOfType(AppendResult.Appended.class)
                .containsOnly(results.getFirst());
    }

    /**
     * Checks that each iteration answers only a few appends, and that the follower stays in touch.
     */
    private void drainSlowly(List<AppendResult> results, int count) {
        nanosPerClockRead = TimeSlice.LENGTH_NANOS / 2;
        long maxSilenceMillis =
                ReplicationTimeouts.DEFAULT.idleHeartbeat()
                        + ReplicationTimeouts.DEFAULT.heartbeat();
        long lastSentAt = now;
        for (int round = 0; results.size() < count; round++) {
            assertThat(round).isLessThan(count);
            lastSentAt = sent.isEmpty() ? lastSentAt : now;
            answerAppends();
            int before = results.size();
            doWork();
            assertThat(results.size() - before).isLessThanOrEqualTo(5);
            assertThat(now - lastSentAt)
                    .isLessThan(TimeUnit.MILLISECONDS.toNanos(maxSilenceMillis));
        }
    }

    @Test
    void slowMessages_doNotStarveAppends() {
        agent.bootstrap(/* votersNeeded= */ 0);
        agent.setTargetVoters(Map.of(0, List.of(SELF)));
        passSecondsWithAnswers(1);
        List<Long> ends = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            agent.findEnd(0, ends::add);
        }
        List<AppendResult> results = new ArrayList<>();
        offer(1, new ExpectedVersion.Empty(), results);
        nanosPerClockRead = TimeSlice.LENGTH_NANOS / 2;

        doWork();

        assertThat(ends).hasSize(2);
        assertThat(results).singleElement().isInstanceOf(AppendResult.Appended.class);
    }

    /** Returns a node's router, which sends every append to the agent's node without delay. */
    private AppendRouter routerOf(Member member) {
        return routers.computeIfAbsent(member.node(), this::newRouter);
    }

    private AppendRouter newRouter(int node) {
        Random random = new Random(node);
        return new AppendRouter(
                store.partitioning(),
                node,
                _ -> SELF.node(),
                agent::offer,
                /* gate= */ (_, _) -> true,
                (to, message) -> {
                    routerOf(to == SELF.node() ? SELF : OTHER).onMessage(node, message);
                    return true;
                },
                new CommitVisibility() {
                    @Override
                    public long committedEnd(int partitionId) {
                        return store.bucket(0).watermark(partitionId).endSequence();
                    }

                    @Override
                    public void whenVisible(int partitionId, long endSequence, Runnable then) {
                        then.run();
                    }
                },
                Duration.ofMinutes(1),
                () -> now,
                InstantSource.system(),
                () -> random);
    }

    private AppendRequest appendAfter(long version, List<AppendResult> results) {
        var expected = new ExpectedVersion.Exactly(version);
        return append(
                TestEventFactory.event(
                        "events", TestEventFactory.id(++lastId), expected, new byte[20_000]),
                results);
    }

    private void offer(int id, ExpectedVersion expected, List<AppendResult> results) {
        NewEvent event =
                TestEventFactory.event("events", TestEventFactory.id(id), expected, new byte[0]);
        assertThat(agent.offer(append(event, results))).isNull();
    }

    private AppendRequest append(List<AppendResult> results) {
        return append("events", results);
    }

    private AppendRequest append(String stream, List<AppendResult> results) {
        return append(
                TestEventFactory.event(stream, TestEventFactory.id(++lastId), "x".repeat(10_000)),
                results);
    }

    private static AppendRequest append(NewEvent event, List<AppendResult> results) {
        AppendSink sink =
                new AppendSink() {
                    @Override
                    public void onCompleted(AppendRequest request, AppendResult result) {
                        results.add(result);
                    }

                    @Override
                    public void flush() {}
                };
        return new AppendRequest(
                event.streamId().defaultPartitionKey(), List.of(event), List.of(), sink) {};
    }
}
