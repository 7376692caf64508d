package io.sierra.consumers.groups.state;

import io.sierra.consumers.groups.state.FailedStream.State;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.ConsPStack;
import org.pcollections.PStack;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The streams of one partition that a consumer group has parked or must retry. An immutable,
 * persistent collection: a change takes logarithmic time, and shares all other entries with the
 * original.
 */
public final class FailedStreams {
    /**
     * The order in which due streams are served. The streams that {@linkplain
     * FailedStream#hasPriority have priority} come first, starting with the latest to become due,
     * so that a new failure does not wait behind the first retries of an outage. The other streams
     * follow in the order in which they became due.
     */
    public static final Comparator<FailedStream> RETRY_ORDER =
            (a, b) -> {
                int order = Long.compare(rankOf(a), rankOf(b));
                order = order != 0 ? order : Long.compare(a.sequence(), b.sequence());
                return order != 0 ? order : a.id().compareTo(b.id());
            };

    private static final Comparator<FailedStream> QUEUE_ORDER =
            (a, b) ->
                    a.state() == b.state()
                            ? RETRY_ORDER.compare(a, b)
                            : a.state().compareTo(b.state());

    public static final FailedStreams NONE =
            new FailedStreams(
                    TreePMap.empty(),
                    TreePSet.empty(QUEUE_ORDER),
                    0,
                    TreePMap.empty(),
                    ConsPStack.empty());

    private final TreePMap<String, FailedStream> byId;
    private final TreePSet<FailedStream> queue;
    private final long idHashes;

    /**
     * The entries at the last {@link #resetChangeTracking}, and the ids that have changed since.
     */
    private final Map<String, FailedStream> base;

    private final PStack<String> changed;

    private FailedStreams(
            TreePMap<String, FailedStream> byId,
            TreePSet<FailedStream> queue,
            long idHashes,
            Map<String, FailedStream> base,
            PStack<String> changed) {
        this.byId = byId;
        this.queue = queue;
        this.idHashes = idHashes;
        this.base = base;
        this.changed = changed;
    }

    public int size() {
        return byId.size();
    }

    public boolean isEmpty() {
        return size() == 0;
    }

    public @Nullable FailedStream find(String id) {
        return byId.get(id);
    }

    /** Returns the stream of a report, or null if the stream has rejoined or failed again. */
    public @Nullable FailedStream find(StreamRetryProgress progress) {
        FailedStream stream = find(progress.stream());
        return stream != null && stream.epoch() == progress.epoch() ? stream : null;
    }

    /** Returns all streams, sorted by id. */
    public Collection<FailedStream> all() {
        return byId.values();
    }

    public Collection<FailedStream> streamsAfter(String id) {
        return byId.tailMap(id, /* inclusive= */ false).values();
    }

    /** Returns the streams of one state, in {@link #RETRY_ORDER}. */
    public SortedSet<FailedStream> inState(State state) {
        return firstDue(state, Long.MAX_VALUE) == null
                ? NONE.queue
                : queue.subSet(bound(state, Long.MIN_VALUE), bound(state, Long.MAX_VALUE));
    }

    public boolean hasHeld() {
        return oldestHeldStream() != null;
    }

    public @Nullable FailedStream oldestHeldStream() {
        return firstDue(State.HELD, Long.MAX_VALUE);
    }

    /** Returns the first stream of a state, or null if no such stream is due. */
    public @Nullable FailedStream firstDue(State state, long nowMillis) {
        // A requested retry is due even if the clock of the requesting node is ahead.
        long firstRank = state == State.DELAYED ? ~nowMillis : Long.MIN_VALUE;
        return isEmpty() ? null : nextDue(bound(state, firstRank), nowMillis);
    }

    /** Returns the next stream of the same state, or null if no further stream is due. */
    public @Nullable FailedStream nextDue(FailedStream previous, long nowMillis) {
        FailedStream next = queue.higher(previous);
        return next != null
                        && next.state() == previous.state()
                        && (next.state() == State.HELD || rankOf(next) <= nowMillis)
                ? next
                : null;
    }

    /** Returns the due streams of a state, in {@link #RETRY_ORDER}. */
    public Stream<FailedStream> dueStreams(State state, long nowMillis) {
        FailedStream first = firstDue(state, nowMillis);
        return first == null
                ? Stream.empty()
                : inState(state).tailSet(first).stream()
                        .takeWhile(each -> rankOf(each) <= nowMillis);
    }

    /** Returns the stream whose failed event has been due for the longest time, or null. */
    public @Nullable FailedStream mostOverdueStream(long nowMillis) {
        // The earliest due times have the ranks next to zero.
        return Stream.of(State.DELAYED, State.RETRYING)
                .map(state -> bound(state, /* rank= */ 0))
                .flatMap(zero ->
                        Stream.concat(
                                        Stream.ofNullable(queue.lower(zero)),
                                        Stream.ofNullable(queue.higher(zero)))
                                .filter(each -> each.state() == zero.state()))
                .filter(each -> each.dueMillis() <= nowMillis)
                .min(Comparator.comparingLong(FailedStream::dueMillis))
                .orElse(null);
    }

    /**
     * Returns a stream's sort key: its due time, or {@code ~dueMillis} if the stream has priority.
     * The due streams thus form one range, from {@code ~now} to {@code now}. For example, at time
     * 100, first retries that were due at 90 and 80 have the ranks -91 and -81. Both precede a
     * second retry that was due at 70, with rank 70.
     */
    private static long rankOf(FailedStream stream) {
        return stream.hasPriority() ? ~stream.dueMillis() : stream.dueMillis();
    }

    /** Returns a search key that precedes all streams of a state and a rank. */
    private static FailedStream bound(State state, long rank) {
        FailedStream key = placeholder(state, rank);
        return key.hasPriority() ? placeholder(state, ~rank) : key;
    }

    private static FailedStream placeholder(State state, long dueMillis) {
        return new FailedStream("", 0, 0, 0, state, dueMillis, FailedStream.Attempts.NONE);
    }

    /** Returns a positive digest of the ids; 0 if there are no streams. */
    public int digest() {
        return isEmpty() ? 0 : 1 + Math.floorMod(idHashes, Integer.MAX_VALUE);
    }

    public FailedStreams withStream(FailedStream stream) {
        return with(stream.id(), find(stream.id()), stream);
    }

    public FailedStreams withoutStream(String id) {
        return with(id, find(id), null);
    }

    /** Replaces some of these streams, and removes a stream if {@code change} returns null. */
    public FailedStreams mapStreams(
            Collection<FailedStream> streams,
            Function<FailedStream, @Nullable FailedStream> change) {
        FailedStreams result = this;
        for (FailedStream stream : streams) {
            result = result.with(stream.id(), stream, change.apply(stream));
        }
        return result;
    }

    /**
     * Applies a report. A stream rejoins its partition only if its cursor reaches the checkpoint.
     */
    public FailedStreams applyRetryProgress(StreamRetryProgress progress, long checkpoint) {
        FailedStream known = find(progress);
        if (known == null || known.state().isParked()) {
            return this; // even a late acknowledgement leaves a parked stream to the operator
        }
        FailedStream next = known.advancedTo(progress.next(), progress.version());
        boolean rejoins =
                progress.rejoins()
                        && !next.state().isParkedOrDelayed()
                        && progress.next() >= checkpoint;
        return with(known.id(), known, rejoins ? null : next);
    }

    private FailedStreams with(String id, @Nullable FailedStream old, @Nullable FailedStream next) {
        if (Objects.equals(old, next)) {
            return this;
        }
        TreePSet<FailedStream> others = old == null ? queue : queue.minus(old);
        long hash = old == null || next == null ? FailedStream.failureHash(id, /* epoch= */ 0) : 0;
        return next == null
                ? new FailedStreams(byId.minus(id), others, idHashes - hash, base, changed.plus(id))
                : new FailedStreams(
                        byId.plus(id, next),
                        others.plus(next),
                        idHashes + hash,
                        base,
                        changed.plus(id));
    }

    /**
     * Returns an equal instance that starts a new list of changed ids. Given that instance, {@link
     * #idsChangedSince} examines only the listed ids instead of all streams.
     */
    public FailedStreams resetChangeTracking() {
        return changed.isEmpty()
                ? this
                : new FailedStreams(byId, queue, idHashes, byId, ConsPStack.empty());
    }

    /** Returns the ids of the streams that were added, changed or removed. */
    @SuppressWarnings("ReferenceEquality")
    public Stream<String> idsChangedSince(FailedStreams earlier) {
        if (byId == earlier.byId) {
            return Stream.empty();
        }
        Stream<String> candidates =
                base == earlier.byId
                        ? changed.stream()
                        : Stream.concat(byId.keySet().stream(), earlier.byId.keySet().stream());
        return candidates.filter(id -> !Objects.equals(find(id), earlier.find(id))).distinct();
    }

    /** Returns true if no change lies between two instances. Unlike equals, takes constant time. */
    @SuppressWarnings("ReferenceEquality")
    public boolean isUnchangedFrom(FailedStreams other) {
        return byId == other.byId;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof FailedStreams that
                && (isUnchangedFrom(that)
                        || (idHashes == that.idHashes
                                && idsChangedSince(that).findAny().isEmpty()));
    }

    @Override
    public int hashCode() {
        return digest();
    }
}
