package io.sierra.tools.remote;

import io.sierra.backup.EventBackup;
import io.sierra.backup.UnreadablePartitionException;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.BoundedScanOption;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The source of a backup over the network: reads all events from a running server or its cluster,
 * up to a consistent position in each partition.
 */
public final class RemoteBackupSource implements EventBackup.Source, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * Applies for a while after a read has hung, since the same cause may affect many partitions.
     */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration SHORT_TIMEOUT_PERIOD = Duration.ofMinutes(5);

    private static final int PAGE_EVENTS = 1000;

    /** Polling interval while waiting for committed events to reach the connected node. */
    private static final long PAUSE_MILLIS = 20;

    private static final long RETRY_MILLIS = 200;

    /** Part of the error for a partition that waits for a repair. */
    private static final String OFFLINE = " is offline";

    private final ReconnectingClient link;
    private final Cut cut;
    private final UUID history;
    private final boolean isDrill;
    private final Optional<Instant> drillTime;
    private final boolean isAsItWas;
    private final Optional<RestoreOrigin.Chain> origin;
    private final Optional<StoreLineage> lineage;
    private BackupReadThrottle pacer;
    private Cut lastCut;

    /** The number of events between the first cut and {@link #lastCut}. */
    private long cutEvents;

    private @Nullable UUID lossId;
    private OptionalLong deadlineHoldMillis = OptionalLong.empty();
    private boolean wasLastCutOfOneInstant;

    /** True if events of the store may have expired, as of the last cut. */
    private boolean hasExpiry;

    /** Temporary errors are not retried before this time, so that they delay a backup only once. */
    private long retriesFromNanos = System.nanoTime();

    /** Reads get {@link #SHORT_TIMEOUT} before this time. */
    private long patientFromNanos = System.nanoTime();

    /** The start of the cut that first had to wait for a partition, or null if none is missing. */
    private @Nullable Long waitingSinceNanos;

    /** The server's time minus {@link #steadyMillis}. */
    private long serverOffsetMillis;

    /**
     * A consistent snapshot position: the point in each partition up to which a backup reads.
     *
     * @param store the metadata of the store that is backed up
     * @param ends the exclusive end sequence of each partition, negative if the partition is
     *     unavailable
     * @param isOfOneInstant true if the ends form a point-in-time snapshot across partitions
     */
    public record Cut(StoreMetadata store, List<Long> ends, boolean isOfOneInstant) {}

    /**
     * Connects and fixes the end of the backup after all events acknowledged so far.
     *
     * @throws CommandFailedException if the server is unreachable or returns an error
     */
    public RemoteBackupSource(RemoteServer server) throws IOException {
        link = new ReconnectingClient(server, TIMEOUT);
        try {
            RespValue.Dictionary reply = takeCut();
            cut = read(reply);
            hasExpiry = cut.store().features().contains(FormatFeatures.EXPIRED);
            history = historyIn(reply, cut);
            isDrill = reply.entries().containsKey("drill");
            drillTime =
                    reply.entries().containsKey("drill_time")
                            ? Optional.of(Instant.ofEpochMilli(reply.number("drill_time")))
                            : Optional.empty();
            isAsItWas = reply.entries().containsKey("as_it_was");
            origin = originIn(reply);
            lineage =
                    reply.entries().containsKey("lineage")
                            ? Optional.of(StoreLineage.decode(reply.text("lineage")))
                            : Optional.empty();
            lastCut = cut;
            pacer = pacerFor(Duration.ZERO);
        } catch (RespValue.RefusedException e) {
            link.close();
            throw new CommandFailedException("the server returned an error: " + e.getMessage(), e);
        } catch (IOException | RuntimeException e) {
            link.close();
            throw e;
        }
    }

    /** Waits for partitions that are loading or electing a leader, but only once per outage. */
    private RespValue.Dictionary takeCut() throws IOException {
        long since = Objects.requireNonNullElse(waitingSinceNanos, System.nanoTime());
        while (true) {
            RespValue.Dictionary reply = link.call(List.of("ECUT", "AVAILABLE")).asDictionary();
            serverOffsetMillis = reply.number("time") - steadyMillis();
            if (reply.entries().containsKey("loss")) {
                lossId = uuid(reply, "loss");
            }
            deadlineHoldMillis =
                    reply.entries().containsKey("held_before")
                            ? OptionalLong.of(reply.number("held_before"))
                            : OptionalLong.empty();
            waitingSinceNanos = read(reply).ends().contains(-1L) ? since : null;
            if (waitingSinceNanos == null || System.nanoTime() - since > TIMEOUT.toNanos()) {
                return reply;
            }
            ReconnectingClient.pause(RETRY_MILLIS);
        }
    }

    @Override
    public Optional<UUID> lastAcceptedLossId() {
        return Optional.ofNullable(lossId);
    }

    @Override
    public OptionalLong deadlineHoldMillis() {
        return deadlineHoldMillis;
    }

    private static long steadyMillis() {
        return Duration.ofNanos(System.nanoTime()).toMillis();
    }

    @Override
    public OptionalLong serverTimeMillis() {
        return OptionalLong.of(serverOffsetMillis + steadyMillis());
    }

    /** Sends a command whose failure concerns only the partition that the command reads. */
    private RespValue callOnPartition(Object... command) throws IOException {
        long start = System.nanoTime();
        boolean isPatient = start - patientFromNanos >= 0;
        while (true) {
            RespValue reply;
            try {
                reply =
                        isPatient
                                ? link.send(List.of(List.of(command))).getFirst()
                                : link.sendWithin(SHORT_TIMEOUT, List.of(command));
            } catch (CommandFailedException e) {
                if (!(e.getCause() instanceof SocketTimeoutException)) {
                    throw e;
                }
                var _ = link.call(List.of("PING")); // fails unless only the read hangs
                if (isPatient) {
                    patientFromNanos = System.nanoTime() + SHORT_TIMEOUT_PERIOD.toNanos();
                }
                throw unreadable("the server does not answer the read");
            }
            if (!(reply instanceof RespValue.Failed error)) {
                return reply;
            }
            if (error.code().equals("NOPERM") || error.code().equals("NOAUTH")) {
                throw RespValue.unexpected(error);
            }
            if (!ReconnectingClient.isTemporary(error)
                    || error.message().contains(OFFLINE)
                    || start - retriesFromNanos < 0
                    || System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw unreadable(error.message());
            }
            ReconnectingClient.pause(RETRY_MILLIS);
        }
    }

    private UnreadablePartitionException unreadable(String reason) {
        retriesFromNanos = System.nanoTime() + 2 * TIMEOUT.toNanos();
        return new UnreadablePartitionException(reason);
    }

    /** Spreads the reads after each later cut over a part of the interval between the cuts. */
    public void paceReads(Duration interval) {
        pacer = pacerFor(interval);
    }

    private BackupReadThrottle pacerFor(Duration interval) {
        return new BackupReadThrottle(
                interval, cutEvents, System::nanoTime, LockSupport::parkNanos);
    }

    /** Omits the partitions that either cut lacks, whose ends may include jumps. */
    private static long eventsBetween(Cut earlier, Cut later) {
        return IntStream.range(0, later.ends().size())
                .filter(id -> earlier.ends().get(id) >= 0 && later.ends().get(id) >= 0)
                .mapToLong(id -> later.ends().get(id) - earlier.ends().get(id))
                .sum();
    }

    private static Cut read(RespValue.Dictionary reply) throws IOException {
        List<Long> ends = new ArrayList<>();
        for (RespValue end : RespClient.elementsOf(reply.get("ends"))) {
            ends.add(end.asNumber());
        }
        Set<String> features = new HashSet<>();
        if (reply.entries().containsKey("features")) {
            for (RespValue name : RespClient.elementsOf(reply.get("features"))) {
                features.add(name.toString());
            }
        }
        FormatFeatures.requireKnown(features, "the server");
        StoreMetadata store =
                StoreMetadata.forLogicalCopy(
                                UUID.fromString(
                                        reply.text(features.isEmpty() ? "store_id" : "store")),
                                ends.size(),
                                Math.toIntExact(reply.number("num_buckets")),
                                reply.number("segment_size_bytes"))
                        .withFeatures(features);
        boolean isOfOneInstant =
                reply.get("one_instant") instanceof RespValue.Bool(boolean value) && value;
        return new Cut(store, List.copyOf(ends), isOfOneInstant);
    }

    /** Returns the end of the backup, as fixed when connecting. */
    public Cut cut() {
        return cut;
    }

    @Override
    public EventBackup.Cut takeNewCut() throws IOException {
        RespValue.Dictionary reply = takeCut();
        Cut later = read(reply);
        if (!historyIn(reply, later).equals(history)) {
            throw new IOException("another store now answers at the server's address");
        }
        hasExpiry = later.store().features().contains(FormatFeatures.EXPIRED);
        wasLastCutOfOneInstant = later.isOfOneInstant();
        cutEvents += eventsBetween(lastCut, later);
        lastCut = later;
        pacer.onCut(cutEvents);
        return new EventBackup.Cut(later.store().features(), later.ends(), later.isOfOneInstant());
    }

    private static UUID historyIn(RespValue.Dictionary reply, Cut cut) throws IOException {
        return reply.entries().containsKey("history")
                ? uuid(reply, "history")
                : cut.store().storeId();
    }

    private static Optional<RestoreOrigin.Chain> originIn(RespValue.Dictionary reply)
            throws IOException {
        return reply.entries().get("origin") instanceof RespValue.Dictionary chain
                ? Optional.of(
                        new RestoreOrigin.Chain(
                                uuid(chain, "history"),
                                chain.text("base"),
                                chain.number("last_delta")))
                : Optional.empty();
    }

    @Override
    public Optional<StoreLineage> lineage() {
        return lineage;
    }

    @Override
    public Optional<RestoreOrigin.Chain> restoreOrigin() {
        return origin;
    }

    /**
     * Tells the store that a takeover has replaced it, so that it stops accepting appends.
     *
     * @return false if an operator has unsealed the store since that takeover
     */
    public boolean seal(Instant takeover) throws IOException {
        List<Object> command = List.of("ECUT", "SEAL", history.toString(), takeover.toEpochMilli());
        RespValue reply = link.send(List.of(command)).getFirst();
        if (reply instanceof RespValue.Failed error && ReconnectingClient.isTemporary(error)) {
            throw new IOException("cannot seal the replaced store: " + error.message());
        }
        return reply instanceof RespValue.Bool(boolean isSealed) && isSealed;
    }

    /** Returns true if the store rejects appends after a takeover. */
    public boolean isSealed() throws IOException {
        return seal(Instant.EPOCH); // no takeover has this time, so the store does not change
    }

    /** Returns an id that differs between a store and each of its restored copies. */
    public UUID history() {
        return history;
    }

    /** Returns true if the store was restored for a drill. */
    public boolean isDrill() {
        return isDrill;
    }

    /** Returns when the node was restored for a drill, if the server reports that time. */
    public Optional<Instant> drillTime() {
        return drillTime;
    }

    /** Returns true if the store was restored without the later erasures. */
    public boolean isAsItWas() {
        return isAsItWas;
    }

    /** Tells the server that a kind of backup is overdue. */
    public void noteExpected(BackupKind kind) throws IOException {
        RespValue _ = link.call(List.of("ECUT", "EXPECT", kind.label()));
    }

    public boolean wasLastCutOfOneInstant() {
        return wasLastCutOfOneInstant;
    }

    /** Tells the server that the backup has all events that are older than {@code age}. */
    public void noteRecoveryPoint(Duration age, Duration interval) {
        noteDone(List.of("ECUT", "DONE", age.toMillis(), interval.toMillis()));
    }

    /** Tells the server that the backup is complete. */
    public void noteCompleted() {
        noteDone(List.of("ECUT", "DONE"));
    }

    private void noteDone(List<Object> command) {
        try {
            RespValue _ = link.call(command);
        } catch (IOException | CommandFailedException _) {
            // The backup is valid even if the server is not told.
        }
    }

    @Override
    public void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
            throws IOException {
        try {
            readPages(partitionId, first, end, receiver);
        } finally {
            link.prefetch(List.of()); // a later backup must not receive an old page
        }
    }

    private List<Object> scan(int partitionId, long first, long end, int count) {
        return scan(List.of("EPSCAN", partitionId, first, end - 1, "COUNT", count));
    }

    private List<Object> scan(List<Object> range) {
        return Stream.of(
                        range,
                        hasExpiry ? BoundedScanOption.OPTION : List.of(),
                        EventArrayMapView.FIELDS)
                .flatMap(List::stream)
                .toList();
    }

    /** Returns the sequence at which a scan continues, or -1 if its reply does not name one. */
    private static long nextOf(RespValue page) throws IOException {
        return page.asDictionary().entries().get("next") instanceof RespValue.Int(long next)
                ? next
                : -1;
    }

    /**
     * Lets the server read the next page while the receiver stores a page that began at {@code
     * first}.
     */
    private void prefetchAfter(
            List<RespValue.Dictionary> page, int partitionId, long first, long end)
            throws IOException {
        long next = page.getLast().number("partition_sequence") + 1;
        if (next < end && System.nanoTime() - patientFromNanos >= 0) {
            List<Object> scan = scan(partitionId, next, end, PAGE_EVENTS);
            link.prefetch(
                    next == first + PAGE_EVENTS
                            ? List.of(
                                    scan,
                                    SubMillisecondTimestampReader.command(
                                            partitionId, next, Math.min(end, next + PAGE_EVENTS)))
                            : List.of(scan));
        }
    }

    private void readPages(int partitionId, long first, long end, EventBackup.Receiver receiver)
            throws IOException {
        long next = first;
        long lastProgressNanos = System.nanoTime();
        int maxEvents = PAGE_EVENTS;
        while (next < end) {
            int count = Math.min(maxEvents, pacer.pageEvents());
            RespValue page;
            try {
                page = callOnPartition(scan(partitionId, next, end, count).toArray());
            } catch (UnreadablePartitionException e) {
                if (count == 1 || !String.valueOf(e.getMessage()).startsWith("READERR")) {
                    throw e;
                }
                maxEvents = Math.ceilDiv(count, 10); // to get the events before the unreadable one
                continue;
            }
            List<RespValue.Dictionary> events = StreamRef.eventsOf(page);
            Long2LongHashMap fractions = SubMillisecondTimestampReader.of(events, link);
            // A single event may be so large that a second page does not fit into the heap.
            if (count == PAGE_EVENTS && events.size() > 1) {
                prefetchAfter(events, partitionId, next, end);
            }
            for (RespValue.Dictionary element : events) {
                EventBackup.Event event = event(element);
                receiver.receive(event, (int) fractions.getOrDefault(event.sequence(), 0));
                next = event.sequence() + 1;
            }
            if (!events.isEmpty()) {
                pacer.onPage(events.size());
                lastProgressNanos = System.nanoTime();
            } else if (nextOf(page) > next) {
                next = nextOf(page);
                lastProgressNanos = System.nanoTime();
            } else if (isGap(partitionId, next, end)) {
                return;
            } else if (System.nanoTime() - lastProgressNanos > TIMEOUT.toNanos()) {
                throw unreadable(
                        "timed out waiting for the server to return committed event %d of partition %d"
                                .formatted(next, partitionId));
            } else {
                ReconnectingClient.pause(PAUSE_MILLIS);
            }
        }
    }

    /**
     * Returns true if the events of a range have expired or are lost, and false if the node lags. A
     * single scan must pass the range, because the next request may reach another replica.
     */
    private boolean isGap(int partitionId, long first, long end) throws IOException {
        RespValue page =
                callOnPartition(
                        scan(List.of("EPSCAN", partitionId, first, "+", "COUNT", 1)).toArray());
        List<RespValue.Dictionary> next = StreamRef.eventsOf(page);
        if (!next.isEmpty()) {
            return next.getFirst().number("partition_sequence") >= end;
        }
        if (nextOf(page) >= end) {
            return true;
        }
        ExpiredRange last =
                expiredRange(partitionId, end - 1, end); // no tombstone follows lost events
        return last.lostSequence() != ExpiredRange.NONE;
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long first, long end) throws IOException {
        RespValue.Dictionary range =
                callOnPartition("ECUT", "GONE", partitionId, first, end).asDictionary();
        List<ExpiredRange.LastVersion> versions = new ArrayList<>();
        for (RespValue element : RespClient.elementsOf(range.get("last_versions"))) {
            RespValue.Dictionary last = element.asDictionary();
            UUID key = uuid(last, "stream_hash");
            versions.add(
                    new ExpiredRange.LastVersion(
                            last.number("sequence"),
                            new StreamKey(
                                    key.getMostSignificantBits(), key.getLeastSignificantBits()),
                            last.number("version")));
        }
        return new ExpiredRange(range.number("end"), range.number("lost"), versions);
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        if (!(callOnPartition("ECUT", "LOST", partitionId, sequence)
                instanceof RespValue.Dictionary loss)) {
            return null;
        }
        List<LostEntries.Versions> versions = new ArrayList<>();
        for (var fields = RespClient.elementsOf(loss.get("versions")).iterator();
                fields.hasNext(); ) {
            UUID key = UUID.fromString(fields.next().toString());
            versions.add(
                    new LostEntries.Versions(
                            key.getMostSignificantBits(),
                            key.getLeastSignificantBits(),
                            fields.next().asNumber(),
                            Math.toIntExact(fields.next().asNumber())));
        }
        return new LostEventRange(loss.number("start"), loss.number("end"), versions);
    }

    @Override
    public void readTombstones(int partitionId, long first, EventBackup.Receiver receiver)
            throws IOException {
        String from = "+";
        // Small pages first, because the tombstones before the wanted ones may be unreadable.
        for (int count = 1; ; count = Math.min(2 * count, PAGE_EVENTS)) {
            Object[] command = {
                "ESCAN",
                Tombstone.STREAM.toString(),
                from,
                "-",
                "PARTITION_KEY",
                Tombstone.partitionKeyOf(partitionId).toString(),
                "COUNT",
                "" + count
            };
            List<RespValue.Dictionary> events = StreamRef.eventsOf(callOnPartition(command));
            if (events.isEmpty()) {
                return;
            }
            for (RespValue.Dictionary element : events) {
                EventBackup.Event tombstone = event(element);
                if (tombstone.sequence() < first) {
                    return;
                }
                receiver.receive(tombstone);
                if (tombstone.streamVersion() == 0) {
                    return;
                }
                from = "" + (tombstone.streamVersion() - 1);
            }
        }
    }

    private static EventBackup.Event event(RespValue.Dictionary event) throws IOException {
        EventId id = EventId.of(uuid(event, "event_id"));
        boolean isErased = event.entries().containsKey("erased");
        return new EventBackup.Event(
                new NewEvent(
                        StreamId.ofUtf8(event.bytes("stream_id")),
                        event.bytes(isErased ? "erased" : "event_name"),
                        id,
                        new ExpectedVersion.Any(),
                        event.number("timestamp"),
                        event.bytes("payload"),
                        event.bytes("metadata")),
                id,
                PartitionKey.of(uuid(event, "partition_key")),
                uuid(event, "transaction_id"),
                event.number("partition_sequence"),
                event.number("stream_version"),
                isErased);
    }

    private static UUID uuid(RespValue.Dictionary event, String key) throws IOException {
        return UUID.fromString(event.text(key));
    }

    @Override
    public void close() {
        link.close();
    }
}
