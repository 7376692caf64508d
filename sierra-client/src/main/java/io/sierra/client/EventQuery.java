package io.sierra.client;

import io.sierra.client.internal.aggregate.EventCursor;
import io.sierra.client.internal.connection.Call;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.internal.request.Range;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Events of a stream, a partition or a tag, fetched in pages, one page ahead of their use. Erased
 * events are passed over, unless they are read as raw ones. Each method returns another query and
 * leaves this one unchanged.
 */
public final class EventQuery<E> implements Iterable<Recorded<E>> {
    private static final int PAGE_EVENTS = 1000;
    private static final Instant LAST_TIME = Instant.ofEpochMilli(Long.MAX_VALUE);

    private final Calls calls;
    private final EventTypes<E> types;
    private final Range range;

    private @Nullable Long from;
    private boolean isBackwards;
    private long limit = Long.MAX_VALUE;
    private @Nullable Instant until;
    private @Nullable Instant since;
    private List<String> names;
    private @Nullable Appended seen;

    EventQuery(Calls calls, EventTypes<E> types, Range range) {
        this.calls = calls;
        this.types = types;
        this.range = range;
        this.names = range.isStream() ? List.of() : types.names();
    }

    private EventQuery<E> with(Consumer<EventQuery<E>> change) {
        EventQuery<E> copy = new EventQuery<>(calls, types, range);
        copy.from = from;
        copy.isBackwards = isBackwards;
        copy.limit = limit;
        copy.until = until;
        copy.since = since;
        copy.names = names;
        copy.seen = seen;
        change.accept(copy);
        return copy;
    }

    /** Begins at this version, or this sequence of a partition or a tag, in either direction. */
    public EventQuery<E> from(long version) {
        return with(copy -> copy.from = version);
    }

    /** Begins with the last event. */
    public EventQuery<E> backwards() {
        return with(copy -> copy.isBackwards = true);
    }

    /** Limits the number of events. */
    public EventQuery<E> limit(long events) {
        if (events < 0) {
            throw new IllegalArgumentException("limit must not be negative, but got " + events);
        }
        return with(copy -> copy.limit = events);
    }

    /** Excludes events of this time or later, to get a state of the past. */
    public EventQuery<E> until(Instant time) {
        return with(copy -> copy.until = time);
    }

    /** Excludes events before this time. */
    public EventQuery<E> since(Instant time) {
        return with(copy -> copy.since = time);
    }

    /** Selects events of one type; the server leaves out all others. */
    public EventQuery<E> only(Class<? extends E> type) {
        return with(copy -> copy.names = types.namesOf(type));
    }

    /**
     * Waits until the node shows these events. For reads after a write through another client, or
     * through this one before it lost a node.
     */
    public EventQuery<E> notBefore(Appended appended) {
        return with(copy -> copy.seen = appended);
    }

    /** The events in order; this stream need not be closed. */
    public Stream<Recorded<E>> stream() {
        return StreamSupport.stream(spliterator(), /* parallel= */ false);
    }

    /** Fetches all events into a list. */
    public CompletableFuture<List<Recorded<E>>> listAsync() {
        List<Recorded<E>> events = new ArrayList<>();
        return whenSeen()
                .thenCompose(ready -> fetch(first(), limit))
                .thenComposeAsync(page -> collect(page, events));
    }

    private CompletableFuture<List<Recorded<E>>> collect(Page page, List<Recorded<E>> events) {
        page.first(limit - events.size()).forEach(event -> events.add(types.read(event)));
        CompletableFuture<Page> next = after(page, limit - events.size());
        return next == null
                ? CompletableFuture.completedFuture(events)
                : next.thenComposeAsync(further -> collect(further, events));
    }

    @Override
    public Iterator<Recorded<E>> iterator() {
        return pages();
    }

    EventCursor<E> pages() {
        calls.await(whenSeen());
        return new Pages();
    }

    /**
     * A page of events.
     *
     * @param events without those that the program does not see: erased ones, and those of other
     *     tags
     * @param lastVersion of the last event, even if it is erased; -1 without any
     * @param count of all events, seen or not
     * @param next null on the last page
     */
    private record Page(
            List<StoredEvent> events,
            boolean hasGaps,
            long lastVersion,
            long count,
            @Nullable String next) {
        private List<StoredEvent> first(long count) {
            return events.subList(0, (int) Math.min(count, events.size()));
        }
    }

    /** Fetches the next page if there is one. After gaps it may be longer than needed. */
    private @Nullable CompletableFuture<Page> after(Page page, long left) {
        String next = page.next();
        return next == null || left <= 0 ? null : fetch(next, page.hasGaps() ? PAGE_EVENTS : left);
    }

    /** The events, and how far the stream went. */
    private final class Pages implements EventCursor<E> {
        private Iterator<StoredEvent> page = List.<StoredEvent>of().iterator();
        private long lastVersion = -1;
        private long count;
        private @Nullable CompletableFuture<Page> nextPage =
                limit == 0 ? null : fetch(first(), limit);
        private long left = limit;

        @Override
        public boolean hasNext() {
            CompletableFuture<Page> coming = nextPage;
            while (!page.hasNext() && coming != null) {
                Page come = calls.await(coming);
                List<StoredEvent> events = come.first(left);
                left -= events.size();
                coming = after(come, left);
                nextPage = coming;
                page = events.iterator();
                lastVersion = Math.max(lastVersion, come.lastVersion());
                count += come.count();
            }
            return page.hasNext();
        }

        @Override
        public long lastVersion() {
            return lastVersion;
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
            words.addAll(List.of("FROMTIME", millis(since)));
        }
        if (until != null) {
            words.addAll(List.of("TOTIME", millis(until)));
        }
        if (!names.isEmpty()) {
            words.addAll(List.of("NAMES", names.size()));
            words.addAll(names);
        }
        return calls.start(new Call<>(RespConnection.encode(words), Call.READ, this::readPage));
    }

    /** The time in milliseconds, within those of events. */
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
        long count = 0;
        List<StoredEvent> events = new ArrayList<>();
        String next = null;
        long fields = in.number();
        for (long i = 0; i < fields; i++) {
            switch (in.text()) {
                case "has_more" -> hasMore = in.read().equals(new RespValue.Bool(true));
                case "events" -> {
                    for (long left = in.number(); left > 0; left--) {
                        StoredEvent event = StoredEvent.read(in);
                        last = range.numberOf(event);
                        count++;
                        if (types.shows(event) && range.includes(event)) {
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
        return new Page(events, hasGaps, last, count, hasMore ? next : null);
    }

    private static @Nullable String skipped(RespReader in) throws IOException {
        in.skip();
        return null;
    }

    private CompletableFuture<Boolean> whenSeen() {
        Appended wanted = seen;
        return wanted == null
                ? CompletableFuture.completedFuture(true)
                : new Lookup(calls).whenShown(wanted);
    }
}
