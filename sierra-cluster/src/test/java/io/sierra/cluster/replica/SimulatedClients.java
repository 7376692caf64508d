package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.testing.ErasurePayloads;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Simulated clients that append with expected versions, retry, and send read-index requests. */
final class SimulatedClients {
    private static final int STREAMS_IN_A_PARTITION = 3;
    private static final int OPEN_APPENDS = 12;
    private static final long ACT_EVERY = 5 * MILLI;

    private final SimulationEnvironment world;
    private final List<SimulatedServer> servers;
    private final CommittedEventsModel confirmed;
    private final List<SimulatedAppend> appends = new ArrayList<>();
    private final List<SimulatedAppend> open = new ArrayList<>();

    /** By stream: the highest version acknowledged to any client. */
    private final Map<String, Long> knownVersions = new HashMap<>();

    /** By partition: the exclusive end of the sequences acknowledged to clients. */
    private long[] knownEnds;

    private final long[] stored;
    private boolean isOver;

    /** Whether this run uses trims at all; {@link #trims} says whether new ones are sent. */
    private final boolean hasTrims;

    private boolean trims;
    private boolean erases = true;

    SimulatedClients(
            SimulationEnvironment world,
            List<SimulatedServer> servers,
            CommittedEventsModel confirmed,
            boolean trims) {
        this.trims = trims;
        this.hasTrims = trims;
        this.world = world;
        this.confirmed = confirmed;
        this.servers = servers;
        this.knownEnds = new long[world.partitioning().partitionCount()];
        this.stored = new long[knownEnds.length];
        world.time().after(ACT_EVERY, this::act);
    }

    /** Starts a new append at random, and sends the attempts that are due. */
    private void act() {
        world.time().after(ACT_EVERY, this::act);
        int partitionId = world.random().nextInt(knownEnds.length);
        long openThere = open.stream().filter(a -> a.partitionId() == partitionId).count();
        if (!isOver && openThere < OPEN_APPENDS && !world.isOneIn(3)) {
            SimulatedAppend append = newAppend(partitionId);
            appends.add(append);
            open.add(append);
        }
        for (SimulatedAppend append : List.copyOf(open)) {
            if (append.nextTryNanos <= world.time().now()) {
                append.nextTryNanos = world.time().now() + world.random().nextLong(50, 600) * MILLI;
                send(append);
            }
        }
        if (world.isOneIn(2)) {
            askForEnd(world.random().nextInt(knownEnds.length));
        }
    }

    private SimulatedAppend newAppend(int partitionId) {
        SimulatedAppend trim = trims && world.isOneIn(8) ? newTrim(partitionId) : null;
        if (trim != null) {
            return trim;
        }
        if (erases && world.isOneIn(30)) {
            List<StoredEvent> events =
                    confirmed.eventsOf(partitionId).stream()
                            .filter(event -> !event.streamId().equals(Tombstone.STREAM.toString()))
                            .toList();
            if (!events.isEmpty()) {
                return newErasure(partitionId, events);
            }
        }
        PartitionKey key = new PartitionKey(0, Long.MIN_VALUE | (long) partitionId << 46);
        int count = world.isOneIn(5) ? world.random().nextInt(2, 5) : 1;
        List<NewEvent> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            events.add(newEvent(partitionId, key, /* isFirst= */ i == 0));
        }
        return new SimulatedAppend(
                appends.size(), partitionId, new Command.AppendMany(key, events));
    }

    /** Creates a tombstone that erases a random range of a stream's events. */
    private SimulatedAppend newErasure(int partitionId, List<StoredEvent> events) {
        StoredEvent last = events.get(world.random().nextInt(events.size()));
        long firstVersion = world.random().nextLong(last.streamVersion() + 1);
        long firstSequence =
                events.stream()
                        .filter(event ->
                                event.streamId().equals(last.streamId())
                                        && event.streamVersion() == firstVersion)
                        .findFirst()
                        .orElse(last)
                        .partitionSequence();
        byte[] payload =
                ErasurePayloads.of(
                        StreamId.of(last.streamId()),
                        last.partitionKey(),
                        firstVersion,
                        last.streamVersion(),
                        firstSequence,
                        last.partitionSequence());
        return newTombstone(partitionId, Tombstone.EVENT_NAME, payload);
    }

    /** Creates a trim that excludes events awaiting a retry, whose ids must stay deduplicated. */
    private @Nullable SimulatedAppend newTrim(int partitionId) {
        Set<EventId> inFlight =
                appends.stream()
                        .filter(append -> !append.isDone() || append.isInFlight())
                        .flatMap(append -> append.command().events().stream())
                        .map(NewEvent::id)
                        .collect(Collectors.toSet());
        String stream = streamIn(partitionId);
        List<StoredEvent> events =
                confirmed.eventsOf(partitionId).stream()
                        .filter(event ->
                                event.streamId().equals(stream) && !confirmed.hasExpired(event))
                        .takeWhile(event -> !inFlight.contains(event.id()))
                        .toList();
        if (events.isEmpty()) {
            return null;
        }
        StoredEvent first = events.getFirst();
        StoredEvent last =
                world.isOneIn(3)
                        ? events.get(world.random().nextInt(events.size()))
                        : events.getLast();
        Tombstone tombstone =
                new Tombstone(
                        partitionId,
                        0,
                        0,
                        0,
                        StreamId.of(stream),
                        first.streamVersion(),
                        last.streamVersion(),
                        first.partitionSequence(),
                        last.partitionSequence(),
                        new Expiry.Trim(/* isAll= */ world.isOneIn(4), /* snapshotsEnd= */ 0));
        return newTombstone(
                partitionId,
                tombstone.eventName(),
                TombstonePayload.encode(tombstone, last.partitionKey(), /* user= */ null));
    }

    private SimulatedAppend newTombstone(int partitionId, String name, byte[] payload) {
        PartitionKey key = Tombstone.partitionKeyOf(partitionId);
        EventId id = EventId.generate(world.time().now() / MILLI, key.hash(), world.random());
        NewEvent unmarked =
                new NewEvent(
                        Tombstone.STREAM,
                        TestEventFactory.utf8(name),
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]);
        NewEvent event = appends.size() % 4 == 0 ? unmarked : DeliveryMark.addTo(unmarked);
        confirmed.onTombstone(
                id, Objects.requireNonNull(Tombstone.parse(partitionId, 0, 0, 0, event.payload())));
        return new SimulatedAppend(
                appends.size(), partitionId, new Command.AppendMany(key, List.of(event)));
    }

    private NewEvent newEvent(int partitionId, PartitionKey key, boolean isFirst) {
        String stream = streamIn(partitionId);
        long millis = world.time().now() / MILLI;
        byte[] payload = new byte[payloadBytes()];
        world.random().nextBytes(payload);
        if (world.compresses() && payload.length > 32) {
            Arrays.fill(payload, payload.length / 2, payload.length, (byte) 1);
        }
        return TestEventFactory.event(
                stream,
                EventId.generate(millis, key.hash(), world.random()),
                isFirst ? expectedVersion(stream) : new ExpectedVersion.Any(),
                payload);
    }

    private String streamIn(int partitionId) {
        return "s%d-%d".formatted(partitionId, world.random().nextInt(STREAMS_IN_A_PARTITION));
    }

    private int payloadBytes() {
        return switch (world.random().nextInt(20)) {
            case 0 -> world.random().nextInt(7_000);
            case 1, 2, 3, 4 -> 3_000;
            default -> world.random().nextInt(700);
        };
    }

    /** Returns a random expected version, which often matches the last known version. */
    private ExpectedVersion expectedVersion(String stream) {
        long known = knownVersions.getOrDefault(stream, -1L);
        if (hasTrims) { // with trims, whether a stream is empty depends on timing
            return known < 0 || !world.isOneIn(4)
                    ? new ExpectedVersion.Any()
                    : new ExpectedVersion.Exactly(known);
        }
        return switch (world.random().nextInt(8)) {
            case 0 -> new ExpectedVersion.Empty();
            case 1 -> new ExpectedVersion.Exists();
            case 2, 3 ->
                    known < 0 ? new ExpectedVersion.Empty() : new ExpectedVersion.Exactly(known);
            case 4 -> new ExpectedVersion.Exactly(known + 1);
            default -> new ExpectedVersion.Any();
        };
    }

    /** Returns the leader known to a random node, or else that node itself. */
    private @Nullable SimulatedProcess target(int partitionId) {
        SimulatedServer any = servers.get(world.random().nextInt(servers.size()));
        SimulatedProcess asked = any.process();
        int leader = asked == null ? ReplicaStateTable.NOBODY : asked.leaderOf(partitionId);
        return leader == ReplicaStateTable.NOBODY ? asked : servers.get(leader).process();
    }

    private void send(SimulatedAppend append) {
        SimulatedProcess target = target(append.partitionId());
        if (target == null) {
            return;
        }
        String stream =
                CommittedEventsModel.nameOf(
                        append.partitionId(),
                        append.command().events().getFirst().streamId().toString());
        SimulatedAppend.Attempt attempt =
                append.attempt(target, knownVersions.getOrDefault(stream, -1L));
        AppendSink sink =
                new AppendSink() {
                    @Override
                    public void onCompleted(AppendRequest request, AppendResult result) {
                        if (!target.isDown()) {
                            attempt.answered();
                            deliver(append, attempt, result);
                        }
                    }

                    @Override
                    public void flush() {}
                };
        Command.Write command = append.command();
        Failure failure =
                target.offer(
                        new AppendRequest(
                                command.partitionKey(),
                                command.events(),
                                command.checks(),
                                sink) {});
        if (failure != null) {
            attempt.answered();
            deliver(append, attempt, new AppendResult.Refused(failure));
        }
    }

    /** Delivers a reply to the client after a random delay, or loses it. */
    private void deliver(
            SimulatedAppend append, SimulatedAppend.Attempt attempt, AppendResult result) {
        if (!isOver && world.isOneIn(30)) {
            return;
        }
        world.time()
                .after(
                        world.random().nextLong(MILLI),
                        () -> {
                            world.note("%s -> %s", append, result);
                            append.onAnswer(attempt, result);
                            if (result instanceof AppendResult.Appended appended) {
                                note(append, appended);
                            }
                            if (append.isDone()) {
                                open.remove(append);
                            }
                        });
    }

    private void note(SimulatedAppend append, AppendResult.Appended appended) {
        for (AppendedEvent event : appended.events()) {
            String stream =
                    CommittedEventsModel.nameOf(append.partitionId(), event.streamId().toString());
            knownVersions.merge(stream, event.streamVersion(), Math::max);
        }
        int partitionId = append.partitionId();
        long end = appended.firstPartitionSequence() + appended.events().size();
        knownEnds[partitionId] = Math.max(knownEnds[partitionId], end);
        stored[partitionId]++;
    }

    /** Sends a read-index request to any node; the result must cover all acknowledged appends. */
    @SuppressWarnings("ReferenceEquality") // detects that the array was replaced
    private void askForEnd(int partitionId) {
        SimulatedProcess asked = servers.get(world.random().nextInt(servers.size())).process();
        if (asked != null) {
            long known = knownEnds[partitionId];
            long[] ends = knownEnds;
            asked.findLatestEnd(
                    partitionId,
                    (end, failure) -> {
                        if (failure == null && end < known && ends == knownEnds) {
                            throw violation(
                                    "%s takes %d for the end of partition %d when %d was known",
                                    asked.self(), end, partitionId, known);
                        }
                    });
        }
    }

    /** Resets the clients' knowledge, because disks are about to be rolled back. */
    void forget() {
        trims = false;
        open.clear();
        knownVersions.clear();
        knownEnds = new long[knownEnds.length];
        isOver = false;
    }

    /** Resumes appends after {@link #stop}, without tombstones. */
    void resumeWithoutTombstones() {
        isOver = false;
        trims = false;
        erases = false;
    }

    void stop() {
        isOver = true;
    }

    /** Returns the appends whose outcome is still unknown. */
    List<SimulatedAppend> open() {
        return open;
    }

    /** Returns the number of acknowledgements from a partition, including those of retries. */
    long stored(int partitionId) {
        return stored[partitionId];
    }

    /** Returns the payloads of the committed and erased events in the given partitions. */
    List<byte[]> erasedPayloads(Predicate<Integer> partitions) {
        List<byte[]> payloads = new ArrayList<>();
        for (SimulatedAppend append : appends) {
            for (NewEvent event : append.command().events()) {
                StoredEvent stored = confirmed.find(Objects.requireNonNull(event.id()));
                if (partitions.test(append.partitionId())
                        && stored != null
                        && confirmed.isErased(stored)) {
                    payloads.add(event.payload());
                }
            }
        }
        return payloads;
    }

    /** Checks all replies to clients against the finally committed events. */
    void check() {
        appends.forEach(append -> append.check(confirmed));
    }

    String summary() {
        long acknowledged = appends.stream().filter(SimulatedAppend::isStored).count();
        return "%d appends, %d acknowledged".formatted(appends.size(), acknowledged);
    }
}
