package io.sierra.client;

import io.sierra.client.internal.aggregate.StreamIterator;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.CompactScanFormat;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.PartitionTrimCheck;
import io.sierra.client.internal.request.ScanPage;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamTrimCheck;
import io.sierra.client.internal.request.TrimCheck;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.consumer.BoundedScanOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A query for the events of a stream, a partition or a tag. Iterating runs the query, which fetches
 * events in pages and prefetches one page. Erased events are skipped, except with {@link
 * EventTypes#raw}. Immutable: each option returns a new query.
 *
 * <p>If events of the requested range have been trimmed or have expired, the query throws {@link
 * ExpiredEventsException} where it would return them, unless you call {@link #allowTrimmed}.
 */
public final class EventQuery<E> implements Iterable<Recorded<E>> {
    private static final int PAGE_EVENTS = 1000;
    private static final Instant LAST_TIME = Instant.ofEpochMilli(Long.MAX_VALUE);

    private final RetryingCommandSender dispatcher;
    private final EventTypes<E> types;
    private final ScanTarget range;

    private @Nullable Long from;
    private boolean isBackwards;
    private long limit = Long.MAX_VALUE;
    private @Nullable Instant until;
    private @Nullable Instant since;
    private List<String> names;
    private @Nullable Appended requiredAppend;
    private boolean isAlwaysCurrent;
    private boolean allowsTrimmed;

    EventQuery(RetryingCommandSender dispatcher, EventTypes<E> types, ScanTarget range) {
        this.dispatcher = dispatcher;
        this.types = types;
        this.range = range;
        this.names = range.isStream() ? List.of() : types.names();
    }

    private EventQuery<E> with(Consumer<EventQuery<E>> change) {
        EventQuery<E> copy = new EventQuery<>(dispatcher, types, range);
        copy.from = from;
        copy.isBackwards = isBackwards;
        copy.limit = limit;
        copy.until = until;
        copy.since = since;
        copy.names = names;
        copy.requiredAppend = requiredAppend;
        copy.isAlwaysCurrent = isAlwaysCurrent;
        copy.allowsTrimmed = allowsTrimmed;
        change.accept(copy);
        return copy;
    }

    /** Starts at this stream version, or sequence for a partition or tag. Inclusive. */
    public EventQuery<E> from(long version) {
        return with(copy -> copy.from = version);
    }

    /** Reads from newest to oldest. */
    public EventQuery<E> backwards() {
        return with(copy -> copy.isBackwards = true);
    }

    /** Returns at most this many events. */
    public EventQuery<E> limit(long events) {
        if (events < 0) {
            throw new IllegalArgumentException("limit must not be negative, but got " + events);
        }
        return with(copy -> copy.limit = events);
    }

    /** Selects events with a timestamp before {@code time}, for example to rebuild a past state. */
    public EventQuery<E> until(Instant time) {
        return with(copy -> copy.until = time);
    }

    /** Selects events with a timestamp at or after {@code time}. */
    public EventQuery<E> since(Instant time) {
        return with(copy -> copy.since = time);
    }

    /** Selects events of one class or sealed interface. The server does the filtering. */
    public EventQuery<E> only(Class<? extends E> type) {
        return with(copy -> copy.names = types.namesOf(type));
    }

    /** Returns the remaining events if others of the range have been trimmed or have expired. */
    public EventQuery<E> allowTrimmed() {
        return with(copy -> copy.allowsTrimmed = true);
    }

    /**
     * Delays the read until the node has the given events. Use this to read your own writes with
     * {@linkplain SierraClient.Builder#localReads local reads}. Other reads are current anyway.
     */
    public EventQuery<E> notBefore(Appended appended) {
        return with(copy -> {
            copy.isAlwaysCurrent = true;
            copy.requiredAppend = appended;
        });
    }

    /**
     * Marks a read that the client itself relies on. Such a read is current even if queries are
     * local, and leaves the detection of trimmed events to its caller.
     */
    EventQuery<E> current() {
        return allowTrimmed().with(copy -> copy.isAlwaysCurrent = true);
    }

    /** Runs the query and returns the events lazily. The stream need not be closed. */
    public Stream<Recorded<E>> stream() {
        return StreamSupport.stream(spliterator(), /* parallel= */ false);
    }

    /** Runs the query without blocking, and collects all events in a list. */
    public CompletableFuture<List<Recorded<E>>> listAsync() {
        List<Recorded<E>> events = new ArrayList<>();
        if (limit == 0) {
            return CompletableFuture.completedFuture(events);
        }
        TrimCheck check = newTrimCheck();
        return whenReadable()
                .thenCompose(ready -> fetch(first(), limit))
                .thenComposeAsync(page -> collect(page, check, events));
    }

    private CompletableFuture<List<Recorded<E>>> collect(
            ScanPage page, TrimCheck check, List<Recorded<E>> events) {
        check.beforePage(page, limit - events.size());
        page.upTo(limit - events.size()).forEach(event -> events.add(types.read(event)));
        CompletableFuture<ScanPage> next = fetchAfter(page, limit - events.size());
        if (next != null) {
            return next.thenComposeAsync(further -> collect(further, check, events));
        }
        if (events.size() < limit) {
            check.atEnd();
        }
        return CompletableFuture.completedFuture(events);
    }

    @Override
    public Iterator<Recorded<E>> iterator() {
        return start();
    }

    StreamIterator cursor() {
        return start();
    }

    private PageCursor start() {
        dispatcher.await(whenReadable());
        return new PageCursor();
    }

    private TrimCheck newTrimCheck() {
        if (allowsTrimmed) {
            return TrimCheck.NONE;
        }
        EventLookup lookup = new EventLookup(dispatcher, /* mayScanLocally= */ !isAlwaysCurrent);
        Instant earliest = since == null ? null : Instant.ofEpochMilli(millis(since));
        if (range.isStream()) {
            return new StreamTrimCheck(lookup, range, first(), isBackwards, earliest);
        }
        return new PartitionTrimCheck(
                lookup,
                range,
                () -> range.partitionIn(key -> key.hash() % dispatcher.partitions()),
                isBackwards,
                earliest);
    }

    /** Fetches the next page (a full one if this page hid events), or returns null at the end. */
    private @Nullable CompletableFuture<ScanPage> fetchAfter(ScanPage page, long remaining) {
        Long next = page.next();
        return next == null || remaining <= 0
                ? null
                : fetch(next, page.hasHiddenEvents() ? PAGE_EVENTS : remaining);
    }

    private final class PageCursor implements Iterator<Recorded<E>>, StreamIterator {
        private final TrimCheck check = newTrimCheck();
        private Iterator<StoredEvent> page = List.<StoredEvent>of().iterator();
        private long lastVersion = -1;
        private AnchoredCheckpoint checkpoint = AnchoredCheckpoint.START;
        private long count;
        private @Nullable CompletableFuture<ScanPage> nextPage =
                limit == 0 ? null : fetch(first(), limit);
        private long remaining = limit;

        @Override
        public boolean hasNext() {
            CompletableFuture<ScanPage> pending = nextPage;
            while (!page.hasNext() && pending != null) {
                ScanPage fetched = dispatcher.await(pending);
                check.beforePage(fetched, remaining);
                List<StoredEvent> events = fetched.upTo(remaining);
                remaining -= events.size();
                pending = fetchAfter(fetched, remaining);
                nextPage = pending;
                page = events.iterator();
                lastVersion = Math.max(lastVersion, fetched.last());
                UUID lastId = fetched.lastId();
                if (lastId != null) {
                    checkpoint =
                            checkpoint.max(AnchoredCheckpoint.afterVersion(fetched.last(), lastId));
                }
                count += fetched.count();
            }
            if (!page.hasNext() && remaining > 0) {
                check.atEnd();
            }
            return page.hasNext();
        }

        @Override
        public long lastVersion() {
            return lastVersion;
        }

        @Override
        public AnchoredCheckpoint checkpoint() {
            return checkpoint;
        }

        @Override
        public long missingFrom(long firstVersion) {
            return count == 0 ? 0 : lastVersion - firstVersion + 1 - count;
        }

        @Override
        public Recorded<E> next() {
            return types.read(nextStored());
        }

        @Override
        public StoredEvent nextStored() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return page.next();
        }
    }

    private long first() {
        if (from != null) {
            return from;
        }
        return isBackwards ? ScanPage.NEWEST : 0;
    }

    private CompletableFuture<ScanPage> fetch(long start, long count) {
        List<Object> words = scan(start, count);
        RemoteCall.Decoder<ScanPage> decoder =
                in -> ScanPage.read(in, range, start, isBackwards, this::isVisible);
        List<Object> checked = new ArrayList<>(words);
        if (range.isStream() && !allowsTrimmed) {
            checked.add("CONSISTENT"); // reports trims, but makes any read current
        }
        return dispatcher.start(
                isAlwaysCurrent
                        ? RemoteCall.read(checked, range.scope(), decoder)
                        : RemoteCall.query(checked, words, range.scope(), decoder));
    }

    private List<Object> scan(long start, long count) {
        String first = isBackwards && start == ScanPage.NEWEST ? "+" : Long.toString(start);
        List<Object> words = range.scan(first, isBackwards ? "-" : "+");
        words.addAll(List.of("COUNT", Math.min(count, PAGE_EVENTS)));
        if (since != null) {
            words.addAll(List.of("FROMTIME", TimeArgument.of(millis(since))));
        } else if (!range.isStream()) {
            words.addAll(BoundedScanOption.OPTION);
        }
        if (until != null) {
            words.addAll(List.of("TOTIME", TimeArgument.of(millis(until))));
        }
        if (!names.isEmpty()) {
            words.addAll(List.of("NAMES", names.size()));
            words.addAll(names);
        }
        words.addAll(CompactScanFormat.OPTION);
        return words;
    }

    /** Converts to epoch milliseconds, clamped to the range from 0 to {@code Long.MAX_VALUE}. */
    private static long millis(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return time.isAfter(LAST_TIME) ? Long.MAX_VALUE : time.toEpochMilli();
    }

    private boolean isVisible(StoredEvent event) {
        return types.isVisible(event) && range.includes(event) && !isHidden(event);
    }

    private boolean isHidden(StoredEvent event) {
        return !range.isStream()
                && (SystemEventClassifier.isDeadline(event)
                        || types.skips(event, /* prefix= */ ""));
    }

    private CompletableFuture<Boolean> whenReadable() {
        Appended wanted = requiredAppend;
        return wanted == null
                ? CompletableFuture.completedFuture(true)
                : new EventLookup(dispatcher).whenVisible(wanted);
    }
}
