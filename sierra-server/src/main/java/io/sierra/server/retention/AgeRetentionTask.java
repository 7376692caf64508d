package io.sierra.server.retention;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.agrona.collections.IntHashSet;

/**
 * Enforces the retention policies that limit the age of events ({@code DAYS}), in the partitions
 * that this node leads. Once a day, for each policy and partition with old events, it appends one
 * tombstone (an event that records a deletion) that covers all streams with the policy's prefix.
 * Streams that consumer groups may need are exempt, and are trimmed individually. Not thread-safe.
 *
 * <p>Each tombstone begins where the previous one ended, whichever node wrote it. A stream that has
 * lost its exemption since then is first trimmed individually.
 */
final class AgeRetentionTask {
    /** Interval between a policy's tombstones: just under a day, because checks run late. */
    static final long INTERVAL_MILLIS = Duration.ofHours(24).minusMinutes(5).toMillis();

    /** Interval between checks while no segment is old enough. */
    static final long CHECK_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** Events to read between two pauses. */
    private static final int STEP_EVENTS = 20_000;

    /** Maximum number of streams that one tombstone exempts, or that one batch trims. */
    private static final int MAX_EXEMPT_STREAMS = 200;

    private static final EventSelection PREFIX_TOMBSTONES =
            new EventSelection(
                    Long.MIN_VALUE,
                    Long.MAX_VALUE,
                    List.of(Expiry.Prefix.EVENT_NAME.getBytes(UTF_8)));

    private final Node node;
    private final SegmentAges ages;
    private final TombstoneWriter tombstoneWriter;
    private final TrimPlanner trimPlanner;
    private final TaskThrottle pause;
    private final byte[] name = new byte[StreamId.MAX_LENGTH_BYTES];
    private final Map<PolicyPartition, Long> dueMillis = new HashMap<>();
    private final Map<PolicyPartition, ExpiredRange> expiredRanges = new HashMap<>();

    private record PolicyPartition(RetentionPolicy rule, int partitionId) {}

    /**
     * The range that earlier tombstones have expired: before sequence {@code end}, the partition
     * has no event with the policy's prefix, apart from the streams in {@code except}.
     *
     * @param latestMillis latest timestamp among the removed events
     */
    private record ExpiredRange(long end, List<String> except, long latestMillis) {
        static final ExpiredRange NOTHING =
                new ExpiredRange(0, List.of(), TrimTombstoneMetadata.UNKNOWN);
    }

    /** {@code throttle} pauses during long work, and returns false if the task must stop. */
    AgeRetentionTask(
            Node node,
            SegmentAges ages,
            TombstoneWriter tombstoneWriter,
            TrimPlanner trimPlanner,
            BooleanSupplier throttle) {
        this.node = node;
        this.ages = ages;
        this.tombstoneWriter = tombstoneWriter;
        this.trimPlanner = trimPlanner;
        this.pause = new TaskThrottle(throttle);
    }

    /** Checks the clock and writes the due tombstones. Returns false, meaning no more work. */
    boolean step(PolicySet rules) throws IOException, RetentionException {
        List<RetentionPolicy> byDays = rules.ofKind(RetentionPolicy.Keep.DAYS);
        dueMillis.keySet().removeIf(task -> !byDays.contains(task.rule));
        expiredRanges
                .keySet()
                .removeIf(task -> !byDays.contains(task.rule) || !node.isLeader(task.partitionId));
        if (byDays.isEmpty()) {
            return false;
        }
        long now = ages.checkClockAndRollSegments();
        if (ages.clockJumpDetector().jumpMillis() != 0) {
            dueMillis.clear(); // the due times came from a clock that may be wrong
            return false;
        }
        FailureCollector failures = new FailureCollector();
        for (RetentionPolicy rule : byDays) {
            for (int id = 0; id < node.partitioning().partitionCount(); id++) {
                PolicyPartition task = new PolicyPartition(rule, id);
                if (now >= dueMillis.getOrDefault(task, now)
                        && node.isLeader(id)
                        && node.failureOf(id) == null
                        && tombstoneWriter.hasCapacity(id)) {
                    var _ = failures.attempt(() -> applyPolicy(rules, task, now));
                }
            }
        }
        return failures.throwIfAny();
    }

    private boolean applyPolicy(PolicySet rules, PolicyPartition task, long nowMillis)
            throws IOException, RetentionException {
        pause.orStop();
        long end =
                node.storeStatus()
                        .endSequenceOlderThan(task.partitionId, Duration.ofDays(task.rule.count()));
        if (end == 0) {
            dueMillis.put(task, nowMillis + CHECK_MILLIS);
        } else if (task.rule.isPrefix()
                ? expirePrefix(rules, task, end)
                : trimNamed(rules, task, end)) {
            dueMillis.put(task, nowMillis + INTERVAL_MILLIS);
        }
        return false;
    }

    /** Trims the named stream first, because its remaining events decide which snapshots stay. */
    private boolean trimNamed(PolicySet rules, PolicyPartition task, long end)
            throws IOException, RetentionException {
        for (StreamIdWithPartitionKey stream : keyed(streamsOf(task).next(/* count= */ 1))) {
            if (!trimEach(rules, task, end, List.of(stream))) {
                return false;
            }
        }
        return true;
    }

    private StreamListCursor streamsOf(PolicyPartition task) {
        return task.rule.streams(node, id -> id == task.partitionId);
    }

    /** Lists the streams of an exemption: a stream id, or a prefix followed by {@code *}. */
    private StreamListCursor streamsOf(String pattern, PolicyPartition task) {
        IntPredicate partition = id -> id == task.partitionId;
        return pattern.endsWith("*")
                ? new StreamListCursor(node, pattern.substring(0, pattern.length() - 1), partition)
                : new StreamListCursor(node, pattern, List.of(StreamId.of(pattern)), partition);
    }

    /** Expires the policy's events before sequence {@code end}. Returns false if it must retry. */
    private boolean expirePrefix(PolicySet rules, PolicyPartition task, long end)
            throws IOException, RetentionException {
        List<StreamIdWithPartitionKey> grouped = streamsNeededByGroups(task);
        if (grouped.size() > MAX_EXEMPT_STREAMS
                || grouped.stream().anyMatch(stream -> stream.id().toString().endsWith("*"))) {
            return trimAll(rules, task, end); // a prefix tombstone cannot exempt the streams
        }
        return expireAllExcept(grouped, rules, task, end) && trimEach(rules, task, end, grouped);
    }

    /** Extends the expired range to {@code end}. Returns false if it must retry. */
    private boolean expireAllExcept(
            List<StreamIdWithPartitionKey> grouped, PolicySet rules, PolicyPartition task, long end)
            throws IOException, RetentionException {
        Set<StreamId> exempt =
                grouped.stream().map(StreamIdWithPartitionKey::id).collect(Collectors.toSet());
        long oldest = oldestSequence(rules, task, exempt);
        if (oldest >= end) {
            return true;
        }
        List<String> except = new ArrayList<>(rules.within(task.rule));
        exempt.stream().map(StreamId::toString).sorted().forEach(except::add);
        ExpiredRange before =
                expiredRanges.containsKey(task)
                        ? Objects.requireNonNull(expiredRanges.get(task))
                        : lastExpiredRange(task);
        for (String pattern : before.except) {
            if (!except.contains(pattern)
                    && !trimCompletely(rules, task, end, streamsOf(pattern, task), exempt)) {
                return false;
            }
        }
        if (end <= before.end) {
            expiredRanges.put(task, before); // formerly exempt streams may still have events in it
            return true;
        }
        long first = Math.max(before.end, oldest);
        ExpiryCandidates expiring = find(rules, task, exempt, first, end);
        if (!expiring.separate.isEmpty()) {
            boolean isTrimmed =
                    expiring.separate.size() > MAX_EXEMPT_STREAMS
                            ? trimCompletely(rules, task, end, streamsOf(task), exempt)
                            : trimEach(rules, task, end, List.copyOf(expiring.separate));
            if (!isTrimmed) {
                return false;
            }
            expiring = find(rules, task, exempt, first, end);
        }
        long events = expiring.events;
        long latestMillis = Math.max(before.latestMillis, expiring.latestMillis);
        if (events > 0) {
            NewEvent tombstone =
                    ExpiryTombstoneFactory.createPrefixExpiry(
                            task.partitionId,
                            task.rule.name(),
                            except,
                            before.end,
                            end,
                            new TrimTombstoneMetadata(
                                    latestMillis,
                                    /* previousNumber= */ -1,
                                    /* isByAge= */ false,
                                    expiring.eventsEnd));
            Command.Append append =
                    new Command.Append(Tombstone.partitionKeyOf(task.partitionId), tombstone);
            if (!streamsNeededByGroups(task).equals(grouped)
                    || !write(rules, List.of(new PreparedTombstone(task.rule, events, append)))) {
                return false;
            }
        }
        expiredRanges.put(task, new ExpiredRange(end, except, latestMillis));
        return true;
    }

    /**
     * Returns the first sequence of the policy's streams that are not exempt, or 0 if there are
     * many. A rarely used policy writes no tombstones from which a later pass could continue.
     */
    private long oldestSequence(PolicySet rules, PolicyPartition task, Set<StreamId> exempt)
            throws IOException {
        StreamListCursor pages = streamsOf(task);
        List<StreamIdWithPartitionKey> streams = keyed(pages.next(2 * MAX_EXEMPT_STREAMS));
        if (pages.hasMore()) {
            return 0;
        }
        long oldest = Long.MAX_VALUE;
        for (StreamIdWithPartitionKey stream : expiringAmong(streams, rules, task, exempt)) {
            oldest = Math.min(oldest, trimPlanner.firstSequence(stream));
        }
        return oldest;
    }

    private static List<StreamIdWithPartitionKey> expiringAmong(
            List<StreamIdWithPartitionKey> streams,
            PolicySet rules,
            PolicyPartition task,
            Set<StreamId> exempt) {
        return streams.stream()
                .filter(stream ->
                        task.rule.equals(rules.of(stream.id())) && !exempt.contains(stream.id()))
                .toList();
    }

    /**
     * Trims the listed streams that are not exempt. Returns false unless all of their events before
     * {@code end} are gone, because a stream must lose its oldest events first.
     */
    private boolean trimCompletely(
            PolicySet rules,
            PolicyPartition task,
            long end,
            StreamListCursor pages,
            Set<StreamId> exempt)
            throws IOException, RetentionException {
        while (pages.hasMore()) {
            List<StreamIdWithPartitionKey> streams =
                    expiringAmong(keyed(pages.next(MAX_EXEMPT_STREAMS)), rules, task, exempt);
            if (!tombstoneWriter.hasCapacity(task.partitionId)
                    || !trimEach(rules, task, end, streams)) {
                return false;
            }
            for (StreamIdWithPartitionKey stream : streams) {
                if (trimPlanner.firstSequence(stream) < end) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns the policy's streams that a consumer group may need, up to a limit. */
    private List<StreamIdWithPartitionKey> streamsNeededByGroups(PolicyPartition task)
            throws IOException, RetentionException {
        Map<StreamId, StreamIdWithPartitionKey> streams = new LinkedHashMap<>();
        for (StreamIdWithPartitionKey stream : streamsWithGroups(task)) {
            streams.put(stream.id(), stream);
        }
        for (StreamIdWithPartitionKey stream : parkedStreams(task)) {
            streams.put(stream.id(), stream);
        }
        return List.copyOf(streams.values());
    }

    /** Returns the policy's non-empty streams that {@code EPSUB} groups have parked. */
    private List<StreamIdWithPartitionKey> parkedStreams(PolicyPartition task)
            throws IOException, RetentionException {
        trimPlanner.beginBatch();
        List<String> names =
                trimPlanner
                        .parkedSequences()
                        .streams(task.partitionId)
                        .map(FailedStream::id)
                        .distinct()
                        .filter(stream -> stream.startsWith(task.rule.name()))
                        .sorted()
                        .toList();
        List<StreamIdWithPartitionKey> streams = new ArrayList<>();
        for (String stream : names) {
            keyed(
                            new StreamListCursor(node, stream, id -> id == task.partitionId)
                                    .next(/* count= */ 1))
                    .stream()
                    .filter(first -> first.id().toString().equals(stream))
                    .forEach(streams::add);
        }
        return streams;
    }

    /** Returns the policy's streams that have records of {@code XREADGROUP} groups. */
    private List<StreamIdWithPartitionKey> streamsWithGroups(PolicyPartition task)
            throws IOException {
        StreamListCursor logs =
                new StreamListCursor(
                        node,
                        RedisGroupStateStreams.PREFIX + task.rule.name(),
                        id -> id == task.partitionId);
        List<StreamIdWithPartitionKey> streams = new ArrayList<>();
        while (logs.hasMore() && streams.size() <= MAX_EXEMPT_STREAMS) {
            for (ListedStream log : logs.next(MAX_EXEMPT_STREAMS + 1)) {
                String stream =
                        log.streamId().toString().substring(RedisGroupStateStreams.PREFIX.length());
                if (!stream.isEmpty()) {
                    streams.add(
                            new StreamIdWithPartitionKey(StreamId.of(stream), log.partitionKey()));
                }
            }
        }
        return streams;
    }

    private boolean trimAll(PolicySet rules, PolicyPartition task, long end)
            throws IOException, RetentionException {
        StreamListCursor pages = streamsOf(task);
        while (pages.hasMore()) {
            if (!tombstoneWriter.hasCapacity(task.partitionId)
                    || !trimEach(rules, task, end, keyed(pages.next(MAX_EXEMPT_STREAMS)))) {
                return false;
            }
        }
        return true;
    }

    private static List<StreamIdWithPartitionKey> keyed(List<ListedStream> streams) {
        return streams.stream().map(StreamIdWithPartitionKey::of).toList();
    }

    /** Writes tombstones; returns false if the clock has jumped or the policies have changed. */
    private boolean write(PolicySet rules, List<PreparedTombstone> found)
            throws IOException, RetentionException {
        var _ = ages.checkClockAndRollSegments();
        return ages.clockJumpDetector().jumpMillis() == 0 && tombstoneWriter.write(rules, found);
    }

    /** Returns the range that the latest prefix tombstone expired, whichever node wrote it. */
    private ExpiredRange lastExpiredRange(PolicyPartition task)
            throws IOException, RetentionException {
        PartitionKey key = Tombstone.partitionKeyOf(task.partitionId);
        long watermark = node.reader().watermark(task.partitionId);
        List<ExpiredRange> found = new ArrayList<>();
        long last = node.reader().streamVersion(Tombstone.STREAM, key, watermark);
        while (last >= 0 && found.isEmpty()) {
            long first = Math.max(0, last + 1 - STEP_EVENTS);
            long next =
                    node.reader()
                            .scanStream(
                                    Tombstone.STREAM,
                                    key,
                                    new ScanRange(
                                            first,
                                            last,
                                            /* isBackwards= */ true,
                                            PREFIX_TOMBSTONES),
                                    Long.MAX_VALUE,
                                    watermark,
                                    event -> isOfOtherPrefix(event, task.rule, found));
            last = next == ScanRange.NO_MORE ? first - 1 : next;
            pause.orStop();
        }
        return found.isEmpty() ? ExpiredRange.NOTHING : found.getFirst();
    }

    private static boolean isOfOtherPrefix(
            EventView event, RetentionPolicy rule, List<ExpiredRange> found) {
        Tombstone tombstone = tombstoneOf(event);
        if (tombstone != null
                && tombstone.expiry() instanceof Expiry.Prefix(String prefix, List<String> except)
                && prefix.equals(rule.name())) {
            found.add(
                    new ExpiredRange(
                            tombstone.lastSequence() + 1,
                            except,
                            TrimTombstoneMetadata.parse(payloadOf(event)).latestMillis()));
        }
        return found.isEmpty();
    }

    private static final class ExpiryCandidates {
        private final long nowMillis;
        private long events;
        private long eventsEnd;
        private long latestMillis = TrimTombstoneMetadata.UNKNOWN;

        /**
         * Streams that need their own tombstone; incomplete if there are many. A prefix tombstone
         * would apply a future timestamp to all of its streams, and would leave the rejection
         * reasons.
         */
        private final Set<StreamIdWithPartitionKey> separate = new LinkedHashSet<>();

        ExpiryCandidates(long nowMillis) {
            this.nowMillis = nowMillis;
        }

        void add(EventView event, boolean hasReasons) {
            events++;
            if (!DisposableStreams.isDisposable(EventFieldCopier.streamIdOf(event))) {
                eventsEnd = event.partitionSequence() + 1;
            }
            long millis = TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
            if (millis <= nowMillis && !hasReasons) {
                latestMillis = Math.max(latestMillis, millis);
            } else if (separate.size() <= MAX_EXEMPT_STREAMS) {
                separate.add(StreamIdWithPartitionKey.of(event));
            }
        }
    }

    /** Finds the policy's events in a range of sequences, outside the exempt streams. */
    private ExpiryCandidates find(
            PolicySet rules, PolicyPartition task, Set<StreamId> exempt, long first, long end)
            throws IOException, RetentionException {
        ExpiryCandidates expiring = new ExpiryCandidates(ages.checkClockAndRollSegments());
        Predicate<EventView> hasReasons = streamsWithReasons(task.partitionId);
        long next = first;
        while (next != ScanRange.NO_MORE && next < end) {
            next =
                    node.reader()
                            .scanPartition(
                                    task.partitionId,
                                    new ScanRange(next, end - 1, /* isBackwards= */ false),
                                    STEP_EVENTS,
                                    node.reader().watermark(task.partitionId),
                                    event -> {
                                        if (isExpiring(event, rules, task.rule, exempt)) {
                                            expiring.add(event, hasReasons.test(event));
                                        }
                                        return true;
                                    });
            pause.orStop();
        }
        return expiring;
    }

    /** Selects at least the events of the streams that have rejection reasons. */
    private Predicate<EventView> streamsWithReasons(int partitionId)
            throws IOException, RetentionException {
        IntHashSet hashes = new IntHashSet();
        StreamListCursor pages =
                new StreamListCursor(node, RejectionReasonRecord.PREFIX, id -> id == partitionId);
        while (pages.hasMore()) {
            pages.next(MAX_EXEMPT_STREAMS).forEach(each -> hashes.add(each.streamId().hashCode()));
            pause.orStop();
        }
        return event ->
                !hashes.isEmpty()
                        && hashes.contains(
                                RejectionReasonRecord.streamOf(streamIdOf(event)).hashCode());
    }

    private boolean isExpiring(
            EventView event, PolicySet rules, RetentionPolicy rule, Set<StreamId> exempt) {
        int length = event.streamIdLengthBytes();
        event.copyStreamId(name, 0);
        return rule.equals(rules.of(name, length))
                && (exempt.isEmpty()
                        || !exempt.contains(StreamId.ofUtf8(Arrays.copyOf(name, length))));
    }

    /** Trims each given stream to which the policy applies; returns false if a retry is needed. */
    private boolean trimEach(
            PolicySet rules, PolicyPartition task, long end, List<StreamIdWithPartitionKey> streams)
            throws IOException, RetentionException {
        List<PreparedTombstone> found = new ArrayList<>();
        trimPlanner.beginBatch();
        for (StreamIdWithPartitionKey stream : streams) {
            if (rules.appliesTo(task.rule, stream, node)) {
                long before = trimPlanner.firstVersionFrom(stream, end);
                trimPlanner
                        .before(task.rule, stream, before, /* minEvents= */ 1)
                        .ifPresent(found::add);
                pause.orStop();
            }
        }
        return write(rules, found);
    }
}
