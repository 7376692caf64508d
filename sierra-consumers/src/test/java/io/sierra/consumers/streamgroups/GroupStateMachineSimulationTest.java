package io.sierra.consumers.streamgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.streamgroups.GroupRequest.Acknowledge;
import io.sierra.consumers.streamgroups.GroupRequest.AutoClaim;
import io.sierra.consumers.streamgroups.GroupRequest.Claim;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.ForgetConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.GiveBack;
import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.consumers.streamgroups.GroupRequest.ReadAgain;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.consumers.streamgroups.GroupRequestLog.Event;
import io.sierra.consumers.streamgroups.GroupRequestResult.Delivery;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates three nodes that share one request log. The nodes lag, restart, have different clocks
 * and limits, lose replies, write snapshots at any point and trim the log. A reference state
 * machine applies every event and checks the invariants.
 */
@IntegrationTest
final class GroupStateMachineSimulationTest {
    private static final String GROUP = "größe";
    private static final List<String> CONSUMERS = List.of("a", "b", "客户", "");
    private static final int STEPS = 1200;

    private final NavigableMap<Long, Event> log = new TreeMap<>();
    private final List<TrackedEntry> stream = new ArrayList<>();
    private long streamEnd;
    private long logEnd;
    private long nowMillis = 1_800_000_000_000L;
    private Random random = new Random(0);

    // The reference state.
    private final GroupStateMachine reference = new GroupStateMachine();
    private final Map<Long, Long> digests = new HashMap<>();
    private final Map<Long, List<GroupRequestResult>> outcomes = new HashMap<>();
    private final List<TrackedEntry> deliveredAsNew = new ArrayList<>();
    private final Set<Long> open = new TreeSet<>();
    private final Set<Long> setAside = new HashSet<>();

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 6, 30);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @SampledTest
    void nodesAgreeOnState_andEveryEntryIsDeliveredAndAcknowledged(long seed) throws IOException {
        random = new Random(seed);
        append(
                new GroupRequestBatch(
                        nowMillis,
                        0,
                        List.of(
                                new Create(
                                        GROUP,
                                        new GroupDeliveryPosition(
                                                0,
                                                new TrackedEntry(0, 0),
                                                GroupDeliveryPosition.UNKNOWN)))));
        List<SimulatedNode> nodes =
                List.of(new SimulatedNode(0), new SimulatedNode(3), new SimulatedNode(seed % 4));
        for (int step = 0; step < STEPS; step++) {
            nowMillis += random.nextInt(200) == 0 ? 90_000_000 : random.nextInt(40);
            if (random.nextInt(3) == 0) {
                streamEnd += random.nextInt(10) == 0 ? 3 : 0; // erased or trimmed
                stream.add(
                        new TrackedEntry(
                                nowMillis - random.nextInt(50),
                                streamEnd++,
                                1 + random.nextInt(9)));
            }
            nodes.get(random.nextInt(nodes.size())).step();
        }

        nodes.getFirst().drain();

        assertThat(deliveredAsNew).as("each entry is new once, in order").isEqualTo(stream);
        assertThat(open).isEmpty();
        for (SimulatedNode node : nodes) {
            node.refreshFromLeader();
            node.catchUp();
            assertThat(node.reader.position()).isEqualTo(logEnd);
        }
    }

    private long append(GroupRequestBatch requests) {
        long version = logEnd;
        List<GroupRequestResult> results = reference.apply(version, requests, _ -> {});
        for (int i = 0; i < results.size(); i++) {
            checkInvariants(requests.all().get(i), results.get(i), requests.maxDeliveries());
        }
        StreamGroup group = Objects.requireNonNull(reference.groups().get(GROUP));
        assertThat(List.copyOf(group.pending().all().keySet()))
                .as("no entry leaves a pending list without a request")
                .isEqualTo(List.copyOf(open));
        assertThat(reference.sizeBytes())
                .as("the size is maintained")
                .isEqualTo(
                        GroupHeapEstimator.ofGroup(GROUP)
                                + (open.size() * GroupHeapEstimator.PENDING_BYTES)
                                + group.consumers().keySet().stream()
                                        .mapToLong(GroupHeapEstimator::ofConsumer)
                                        .sum());
        outcomes.put(version, results);
        append(/* isSnapshot= */ false, requests.encode());
        return version;
    }

    private void append(boolean isSnapshot, byte[] payload) {
        log.put(logEnd, new Event(logEnd, isSnapshot, payload));
        logEnd++;
        digests.put(logEnd, new StreamGroupsState(logEnd, reference).digest());
    }

    private void checkInvariants(
            GroupRequest request, GroupRequestResult outcome, long maxDeliveries) {
        if (request instanceof GiveBack back) {
            back.entries().stream()
                    .filter(entry -> back.undoesDelivery())
                    .forEach(entry -> setAside.remove(entry.version()));
        }
        for (TrackedEntry entry : outcome.setAside()) {
            assertThat(setAside.add(entry.version()) || request instanceof GiveBack)
                    .as("set aside once")
                    .isTrue();
        }
        if (request instanceof GiveBack) {
            StreamGroup group = Objects.requireNonNull(reference.groups().get(GROUP));
            setAside.removeIf(version ->
                    !Optional.ofNullable(group.pending().all().get(version))
                            .map(UnackedEntry::isSetAside)
                            .orElse(false));
        }
        for (Delivery delivery : outcome.deliveries()) {
            TrackedEntry entry = delivery.entry();
            if (deliveredAsNew.isEmpty() || entry.version() > deliveredAsNew.getLast().version()) {
                deliveredAsNew.add(entry);
                if (!((Take) request).needsNoAck()) {
                    open.add(entry.version());
                }
                continue;
            }
            assertThat(open.contains(entry.version()))
                    .as("nothing comes after its acknowledgement")
                    .isTrue();
            if (maxDeliveries > 0 && !(request instanceof Claim)) {
                assertThat(delivery.earlier()).isLessThan(maxDeliveries);
            }
            setAside.remove(entry.version());
        }
        if (request instanceof Acknowledge(_, var entries)) {
            assertThat(outcome.count())
                    .isEqualTo(
                            entries.stream().filter(entry -> open.remove(entry.version())).count());
        }
    }

    private final class SimulatedNode implements GroupRequestLog {
        private final long maxDeliveries;
        private final long clockAheadMillis = random.nextLong(-1000, 1000);
        private final List<TrackedEntry> received = new ArrayList<>();
        private GroupRequestLogReplayer reader =
                new GroupRequestLogReplayer("log", this, TestMemory.plenty());
        private long visibleEnd = 1;

        /** The batch in flight to the log; {@link #sentVersion} is set once it is appended. */
        private @Nullable GroupRequestBatch sent;

        private long sentVersion = -1;
        private @Nullable StreamGroupsState unsent;
        private long trimsBefore;

        SimulatedNode(long maxDeliveries) {
            this.maxDeliveries = maxDeliveries;
        }

        void step() throws IOException {
            GroupRequestBatch inFlight = sent;
            if (random.nextInt(60) == 0) { // a restart; the reply is lost
                reader = new GroupRequestLogReplayer("log", this, TestMemory.plenty());
                sent = null;
                sentVersion = -1;
            } else if (random.nextInt(8) == 0) {
                snapshotAndTrim();
            } else if (inFlight == null) {
                visibleEnd += random.nextLong(logEnd - visibleEnd + 1);
                catchUp();
                sent = plan();
            } else if (sentVersion < 0) {
                sentVersion = append(inFlight);
            } else {
                receive(inFlight);
            }
        }

        private void snapshotAndTrim() throws IOException {
            StreamGroupsState late = unsent;
            if (trimsBefore > 0) {
                log.headMap(trimsBefore).clear();
                trimsBefore = 0;
            } else if (late == null) {
                unsent =
                        Objects.requireNonNull(
                                StreamGroupsState.decode(reader.takeSnapshot(), _ -> {}));
            } else {
                append(/* isSnapshot= */ true, late.encode());
                trimsBefore = random.nextBoolean() ? late.end() : 0;
                unsent = null;
            }
        }

        private void receive(GroupRequestBatch own) throws IOException {
            visibleEnd = Math.max(visibleEnd, sentVersion + 1);
            List<GroupRequestResult> results =
                    reader.applyOwn(sentVersion, own, /* payloadBytes= */ 0);
            if (results != null) {
                assertThat(results).isEqualTo(outcomes.get(sentVersion));
                if (random.nextInt(10) > 0) {
                    results.forEach(result ->
                            result.deliveries().forEach(one -> received.add(one.entry())));
                }
            }
            requireAgreement();
            sent = null;
            sentVersion = -1;
        }

        void catchUp() throws IOException {
            reader.catchUp();
            requireAgreement();
        }

        private void requireAgreement() {
            assertThat(reader.digest())
                    .as("equal lists at equal positions")
                    .isEqualTo(digests.get(reader.position()));
            assertThat(reader.snapshotMismatches()).isZero();
        }

        private GroupRequestBatch plan() {
            List<GroupRequest> all = new ArrayList<>(List.of(offer(random.nextInt(12))));
            for (int left = 1 + random.nextInt(4); left > 0; left--) {
                all.add(anyRequest());
            }
            return new GroupRequestBatch(nowMillis + clockAheadMillis, maxDeliveries, all);
        }

        private Offer offer(int count) {
            long first =
                    Objects.requireNonNull(reader.lists().groups().get(GROUP)).position().next();
            List<TrackedEntry> entries =
                    stream.stream().filter(entry -> entry.version() >= first).limit(count).toList();
            return new Offer(
                    GROUP,
                    first,
                    entries.isEmpty() ? first : entries.getLast().version() + 1,
                    entries);
        }

        private GroupRequest anyRequest() {
            String consumer = CONSUMERS.get(random.nextInt(CONSUMERS.size()));
            DeliveryLimit limit = new DeliveryLimit(1 + random.nextInt(4), random.nextInt(20));
            long idle = random.nextInt(1500);
            long first = random.nextLong(streamEnd + 1);
            long deliveries = random.nextInt(4) == 0 ? GiveBack.FATAL : GroupRequest.NONE;
            return switch (random.nextInt(12)) {
                case 0, 1, 2 ->
                        new Take(GROUP, consumer, limit, GroupRequest.NONE, random.nextInt(8) == 0);
                case 3 -> new Take(GROUP, consumer, limit, idle, /* needsNoAck= */ false);
                case 4 -> new ReadAgain(GROUP, consumer, limit, first);
                case 5 -> new AutoClaim(GROUP, consumer, limit, first, idle, random.nextBoolean());
                case 6 ->
                        new Claim(
                                GROUP,
                                consumer,
                                limit,
                                someReceived(),
                                idle,
                                nowMillis,
                                GroupRequest.NONE,
                                /* isDelivery= */ true,
                                new GroupDeliveryPosition(
                                        0, new TrackedEntry(0, 0), GroupDeliveryPosition.UNKNOWN));
                case 7 -> new GiveBack(GROUP, someReceived(), deliveries, random.nextBoolean());
                case 8 -> new ForgetConsumer(GROUP, consumer);
                default -> new Acknowledge(GROUP, someReceived());
            };
        }

        private List<TrackedEntry> someReceived() {
            List<TrackedEntry> some = new ArrayList<>();
            while (some.size() < 3 && !received.isEmpty()) {
                TrackedEntry entry = received.remove(random.nextInt(received.size()));
                some.add(new TrackedEntry(entry.millis(), entry.version()));
            }
            return some;
        }

        /** Reads and acknowledges all remaining entries, like a consumer without faults. */
        void drain() throws IOException {
            refreshFromLeader();
            catchUp();
            DeliveryLimit all = new DeliveryLimit(STEPS, Integer.MAX_VALUE);
            Take take =
                    new Take(GROUP, "last", all, /* minIdleMillis= */ 0, /* needsNoAck= */ false);
            long version = append(new GroupRequestBatch(nowMillis, 0, List.of(offer(STEPS), take)));
            List<Delivery> given =
                    Objects.requireNonNull(outcomes.get(version)).getLast().deliveries();
            append(
                    new GroupRequestBatch(
                            nowMillis,
                            0,
                            List.of(
                                    new Acknowledge(
                                            GROUP, given.stream().map(Delivery::entry).toList()))));
        }

        @Override
        public long endVersion() {
            return visibleEnd;
        }

        @Override
        public void refreshFromLeader() {
            visibleEnd = logEnd;
        }

        @Override
        public List<Event> read(long first, long end) {
            return log.subMap(first, end).values().stream().limit(1 + random.nextInt(5)).toList();
        }

        @Override
        public @Nullable Event lastSnapshot(long first, long end) {
            return log
                    .subMap(Math.min(first, end), true, end, false)
                    .descendingMap()
                    .values()
                    .stream()
                    .filter(Event::isSnapshot)
                    .findFirst()
                    .orElse(null);
        }
    }
}
