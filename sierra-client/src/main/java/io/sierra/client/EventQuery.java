package io.sierra.client;

import io.sierra.client.internal.aggregate.StreamIterator;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.CompactScanFormat;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.consumer.BoundedScanOption;
import java.io.IOException;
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

    /**
     * Delays the read until the node has the given events. Use this to read your own writes with
     * {@linkplain SierraClient.Builder#localReads local reads}. Other reads are current anyway.
     */
    public EventQuery<E> notBefore(Appended appended) {
        return current().with(copy -> copy.requiredAppend = appended);
    }

    /** Keeps a read that the client itself relies on current, even if queries are local. */
    EventQuery<E> current() {
        return with(copy -> copy.isAlwaysCurrent = true);
    }

    /** Runs the query and returns the events lazily. The stream need not be closed. */
    public Stream<Recorded<E>> stream() {
        return StreamSupport.stream(spliterator(), /* parallel= */ false);
    }

    /** Runs the query without blocking, and collects all events in a list. */
    public CompletableFuture<List<Recorded<E>>> listAsync() {
        List<Recorded<E>> events = new ArrayList<>();
        return whenReadable()
                .thenCompose(ready -> fetch(first(), limit))
                .thenComposeAsync(page -> collect(page, events));
    }

    private CompletableFuture<List<Recorded<E>>> collect(Page page, List<Recorded<E>> events) {
        page.first(limit - events.size()).forEach(event -> events.add(types.read(event)));
        CompletableFuture<Page> next = fetchAfter(page, limit - events.size());
        return next == null
                ? CompletableFuture.completedFuture(events)
                : next.thenComposeAsync(further -> collect(further, events));
    }

    @Override
    public Iterator<Recorded<E>> iterator() {
        return cursor();
    }

    StreamIterator<E> cursor() {
        dispatcher.await(whenReadable());
        return new PageCursor();
    }

    /**
     * One reply to a scan.
     *
     * @param events the visible events, without erased events and events of other tags
     * @param lastVersion the version of the last event, visible or not; -1 if there is none
     * @param checkpoint the stream checkpoint after the last event, visible or not
     * @param count the number of events, visible or not
     * @param next the start of the next page; null on the last page
     */
    private record Page(
            List<StoredEvent> events,
            boolean hasGaps,
            long lastVersion,
            AnchoredCheckpoint checkpoint,
            long count,
            @Nullable String next) {
        private List<StoredEvent> first(long count) {
            return events.subList(0, (int) Math.min(count, events.size()));
        }
    }

    /** Fetches the next page (a full one if this page had gaps), or returns null at the end. */
    private @Nullable CompletableFuture<Page> fetchAfter(Page page, long remaining) {
        String next = page.next();
        return next == null || remaining <= 0
                ? null
                : fetch(next, page.hasGaps() ? PAGE_EVENTS : remaining);
    }

    private final class PageCursor implements StreamIterator<E> {
        private Iterator<StoredEvent> page = List.<StoredEvent>of().iterator();
        private long lastVersion = -1;
        private AnchoredCheckpoint checkpoint = AnchoredCheckpoint.START;
        private long count;
        private @Nullable CompletableFuture<Page> nextPage =
                limit == 0 ? null : fetch(first(), limit);
        private long remaining = limit;

        @Override
        public boolean hasNext() {
            CompletableFuture<Page> pending = nextPage;
            while (!page.hasNext() && pending != null) {
                Page fetched = dispatcher.await(pending);
                List<StoredEvent> events = fetched.first(remaining);
                remaining -= events.size();
                pending = fetchAfter(fetched, remaining);
                nextPage = pending;
                page = events.iterator();
                lastVersion = Math.max(lastVersion, fetched.lastVersion());
                checkpoint = checkpoint.max(fetched.checkpoint());
                count += fetched.count();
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
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return types.read(page.next());
        }
    }

    private String first() {
        Long version = from;
        if (version != null) {
            return version.toString();
        }
        return isBackwards ? "+" : "-";
    }

    private CompletableFuture<Page> fetch(String start, long count) {
        List<Object> words = range.scan(start, isBackwards ? "-" : "+");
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
        return dispatcher.start(
                isAlwaysCurrent
                        ? RemoteCall.read(words, range.scope(), this::readPage)
                        : RemoteCall.query(words, range.scope(), this::readPage));
    }

    /** Converts to epoch milliseconds, clamped to the range from 0 to {@code Long.MAX_VALUE}. */
    private static long millis(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return time.isAfter(LAST_TIME) ? Long.MAX_VALUE : time.toEpochMilli();
    }

    private Page readPage(RespReader in) throws IOException {
        boolean hasMore = false;
        boolean hasGaps = false;
        long last = -1;
        UUID lastId = null;
        long count = 0;
        List<StoredEvent> events = new ArrayList<>();
        String next = null;
        long fields = in.number();
        for (long i = 0; i < fields; i++) {
            switch (in.text()) {
                case "has_more" -> hasMore = in.read().equals(new RespValue.Bool(true));
                case "events" -> {
                    for (long remaining = in.number(); remaining > 0; remaining--) {
                        StoredEvent event = CompactScanFormat.read(in);
                        last = range.numberOf(event);
                        lastId = event.id();
                        count++;
                        if (types.isVisible(event) && range.includes(event) && !isHidden(event)) {
                            events.add(event);
                        } else {
                            hasGaps = true;
                        }
                    }
                }
                case "next" -> next = in.peek() == ':' ? Long.toString(in.number()) : skipped(in);
                default -> in.skip();
            }
        }
        if (next == null && hasMore && last >= 0) {
            next = Long.toString(isBackwards ? last - 1 : last + 1);
        }
        AnchoredCheckpoint end =
                lastId == null
                        ? AnchoredCheckpoint.START
                        : AnchoredCheckpoint.afterVersion(last, lastId);
        return new Page(events, hasGaps, last, end, count, hasMore ? next : null);
    }

    private boolean isHidden(StoredEvent event) {
        return !range.isStream()
                && (SystemEventClassifier.isDeadline(event)
                        || types.skips(event, /* prefix= */ ""));
    }

    private static @Nullable String skipped(RespReader in) throws IOException {
        in.skip();
        return null;
    }

    private CompletableFuture<Boolean> whenReadable() {
        Appended wanted = requiredAppend;
        return wanted == null
                ? CompletableFuture.completedFuture(true)
                : new EventLookup(dispatcher).whenVisible(wanted);
    }
}
