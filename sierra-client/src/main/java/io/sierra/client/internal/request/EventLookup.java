package io.sierra.client.internal.request;

import io.sierra.client.Appended;
import io.sierra.client.IdConflictException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.BoundedScanOption;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SystemStreams;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Looks up single events, stream versions and stream generations.
 *
 * @param mayScanLocally lets {@link #firstFrom} and {@link #scanTombstones} use local reads, on
 *     behalf of a query
 */
public record EventLookup(RetryingCommandSender dispatcher, boolean mayScanLocally) {
    private static final long MAX_BACKOFF_MILLIS = 64;

    /** The replication lag that is considered normal. */
    private static final long LAG_NANOS = 1_000_000_000;

    private static final int TOMBSTONES_PER_PAGE = 500;

    private static final Pattern ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    public EventLookup(RetryingCommandSender dispatcher) {
        this(dispatcher, /* mayScanLocally= */ false);
    }

    /** Returns the event with this id, if the node has it. */
    public Optional<StoredEvent> find(UUID id) {
        return find(id, RemoteCall.ANY_PARTITION);
    }

    /** Like {@link #find(UUID)}, given the hash of the event's partition key. */
    public Optional<StoredEvent> find(UUID id, int keyHash) {
        return dispatcher.await(findAsync(id, keyHash));
    }

    /** Returns the last version assigned in a stream according to its leader, or -1. */
    public long lastVersion(String stream) {
        return dispatcher.await(lastVersionAsync(stream));
    }

    public CompletableFuture<Long> lastVersionAsync(String stream) {
        ScanTarget log = ScanTarget.ofStream(stream, AppendRequest.keyOf(stream));
        return dispatcher.start(RemoteCall.read(log.last(), log.scope(), EventLookup::readVersion));
    }

    /** Returns true if the node has an event at this version, even an erased event. */
    public boolean hasVersion(String stream, long version) {

        return scanFindsEvents(ScanTarget.ofStream(stream, AppendRequest.keyOf(stream)), version);
    }

    /** Returns the first event at or after a version or sequence, even an erased one, or null. */
    public @Nullable StoredEvent firstFrom(ScanTarget log, long number) {
        List<Object> words = log.scan(Long.toString(number), "+");
        words.addAll(List.of("COUNT", 1));
        List<StoredEvent> events = dispatcher.await(startScan(words, log.scope())).events();
        return events.isEmpty() ? null : events.get(0);
    }

    /** Returns the version of a stream's first erased event, up to {@code lastVersion}. */
    public OptionalLong firstErasedVersion(String stream, long lastVersion) {
        ScanTarget log = ScanTarget.ofStream(stream, AppendRequest.keyOf(stream));
        for (long next = 0; next <= lastVersion; ) {
            List<Object> words = log.scan(Long.toString(next), Long.toString(lastVersion));
            words.addAll(List.of("COUNT", 1, "NAMES", 1, StoredEvent.ERASED_NAME));
            Page page = dispatcher.await(startScan(words, log.scope()));
            if (!page.events().isEmpty()) {
                return OptionalLong.of(page.events().get(0).version());
            }
            next = page.next();
        }
        return OptionalLong.empty();
    }

    /** Returns the event at a version or sequence, even an erased one, or null. */
    public @Nullable StoredEvent at(ScanTarget log, long number) {
        StoredEvent event = firstFrom(log, number);
        return event != null && log.numberOf(event) == number ? event : null;
    }

    /**
     * Returns the sequence of a scan's first event. The scan runs backward if {@code to} is lower.
     */
    public CompletableFuture<Optional<Long>> firstSequence(int partition, long from, long to) {
        List<Object> words =
                ScanTarget.ofPartition(partition).scan(Long.toString(from), Long.toString(to));
        words.addAll(List.of("COUNT", 1, "PREVIEW", 0));
        if (to < from) {
            words.add("REV");
        }
        return startScan(words, partition)
                .thenApply(page -> page.events().stream().findFirst().map(StoredEvent::sequence));
    }

    private CompletableFuture<Page> startScan(List<Object> words, int scope) {
        return dispatcher.start(
                mayScanLocally
                        ? RemoteCall.query(words, scope, EventLookup::readPage)
                        : RemoteCall.read(words, scope, EventLookup::readPage));
    }

    private boolean scanFindsEvents(ScanTarget log, long number) {
        List<Object> scan = log.scan(Long.toString(number), Long.toString(number));
        Page page = dispatcher.call(RemoteCall.read(scan, log.scope(), EventLookup::readPage));
        return !page.events().isEmpty();
    }

    /**
     * Visits the events of a partition without their contents.
     *
     * @param end the sequence after the last event to visit
     * @param names the names of the events to visit; empty for all
     * @param visitor returns false to stop at an event
     * @return the sequence at which the visitor stopped, or else {@code end}
     */
    public long scan(
            int partition,
            long start,
            long end,
            Collection<String> names,
            Predicate<StoredEvent> visitor) {
        long next = start;
        while (next < end) {
            List<Object> words =
                    ScanTarget.ofPartition(partition)
                            .scan(Long.toString(next), Long.toString(end - 1));
            if (!names.isEmpty()) {
                words.addAll(List.of("NAMES", names.size()));
                words.addAll(names);
            }
            words.addAll(BoundedScanOption.OPTION);
            words.addAll(List.of("PREVIEW", 0));
            Page page = dispatcher.call(RemoteCall.read(words, partition, EventLookup::readPage));
            for (StoredEvent event : page.events()) {
                if (!visitor.test(event)) {
                    return event.sequence();
                }
            }
            next = page.next();
        }
        return end;
    }

    /** Visits a partition's tombstones from {@code start} on, the newest first. */
    public void scanTombstones(int partition, long start, Consumer<StoredEvent> visitor) {
        ScanTarget tombstones =
                ScanTarget.ofStream("$erased", SystemStreams.keyOfOrders(partition));
        String newest = "+";
        for (int count = 1; ; count = TOMBSTONES_PER_PAGE) { // usually no tombstone is new
            List<Object> words = tombstones.scan(newest, "-");
            words.addAll(List.of("COUNT", count));
            Page page = dispatcher.await(startScan(words, partition));
            long version = 0;
            for (StoredEvent tombstone : page.events()) {
                if (tombstone.sequence() < start) {
                    return;
                }
                visitor.accept(tombstone);
                version = tombstone.version();
            }
            if (version == 0) {
                return;
            }
            newest = Long.toString(version - 1);
        }
    }

    /** A page of a scan, and the sequence at which the next page of a forward scan starts. */
    private record Page(List<StoredEvent> events, long next) {}

    private static Page readPage(RespReader in) throws IOException {
        List<StoredEvent> events = List.of();
        boolean hasMore = false;
        long next = -1;
        for (long fields = in.number(); fields > 0; fields--) {
            switch (in.text()) {
                case "has_more" -> hasMore = in.read().equals(new RespValue.Bool(true));
                case "next" -> next = readVersion(in);
                case "events" -> events = StoredEvent.readAll(in);
                default -> in.skip();
            }
        }
        if (next < 0 && !events.isEmpty()) {
            next = events.get(events.size() - 1).sequence() + 1;
        }
        return new Page(events, hasMore && next >= 0 ? next : Long.MAX_VALUE);
    }

    /** Returns the sequence after a partition's last event, up to which the node can then read. */
    public long end(int partition) {

        return dispatcher.await(endAsync(partition));
    }

    public CompletableFuture<Long> endAsync(int partition) {
        List<Object> command = ScanTarget.ofPartition(partition).last();
        return dispatcher.start(RemoteCall.read(command, partition, in -> readVersion(in) + 1));
    }

    public StreamGeneration generation(String stream) {
        return dispatcher.await(generationAsync(stream));
    }

    private CompletableFuture<StreamGeneration> generationAsync(String stream) {
        return StreamGeneration.of(dispatcher, stream, AppendRequest.keyOf(stream));
    }

    /** Returns the latest timestamp of a stream's trimmed events, or null if it is unknown. */
    @Nullable Instant latestTrimmedTime(String stream) {
        PartitionKey key = AppendRequest.keyOf(stream);
        List<Object> words = List.of("ESLIFE", stream, "PARTITION_KEY", key, "WITH", "TRIMMED");
        long millis = dispatcher.call(RemoteCall.read(words, key.hash(), EventLookup::readTrimmed));
        return millis < 0 ? null : Instant.ofEpochMilli(millis);
    }

    private static long readTrimmed(RespReader in) throws IOException {
        RespValue time = in.read().asDictionary().get("latest_trimmed_time");
        return time instanceof RespValue.Int millis ? millis.value() : -1;
    }

    /** Returns true if the event that was stored at this sequence has expired. */
    public boolean hasExpired(String stream, int partition, long sequence) {

        return end(partition) > sequence
                && !scanFindsEvents(ScanTarget.ofPartition(partition), sequence)
                && generation(stream).expiryEnabled();
    }

    /** Reads a version or sequence, with -1 for null. */
    static long readVersion(RespReader in) throws IOException {
        if (in.peek() == ':') {
            return in.number();
        }
        in.skip();
        return -1;
    }

    private CompletableFuture<Optional<StoredEvent>> findAsync(UUID id, int scope) {
        return dispatcher.start(
                RemoteCall.read(List.of("EGET", id), scope, EventLookup::readEvent));
    }

    private static Optional<StoredEvent> readEvent(RespReader in) throws IOException {
        if (in.peek() == '%') {
            return Optional.of(StoredEvent.read(in));
        }
        in.skip();
        return Optional.empty();
    }

    /** Completes when the appended events are readable on the node or turn out to have expired. */
    public CompletableFuture<Boolean> whenVisible(Appended appended) {
        UUID id = appended.ids().get(appended.ids().size() - 1);
        long since = System.nanoTime();
        int scope = appended.partition();
        return findAsync(id, scope)
                .thenCompose(event ->
                        event.isPresent()
                                ? CompletableFuture.completedFuture(true)
                                : haveExpired(appended))
                .thenCompose(isSettled ->
                        isSettled
                                ? CompletableFuture.completedFuture(true)
                                : whenVisible(id, scope, since, dispatcher.timeoutNanos(), 1));
    }

    private CompletableFuture<Boolean> haveExpired(Appended appended) {
        return generationAsync(appended.stream())
                .handle((generation, failure) ->
                        failure == null && generation.firstRetained() > appended.lastVersion());
    }

    private CompletableFuture<Boolean> whenVisible(
            UUID id, int scope, long since, long timeoutNanos, long pauseMillis) {
        return findAsync(id, scope)
                .thenCompose(event -> {
                    if (event.isPresent()) {
                        return CompletableFuture.completedFuture(true);
                    }
                    if (System.nanoTime() - since > timeoutNanos) {
                        throw new UnavailableException(
                                "timed out waiting for a node to return event " + id);
                    }
                    long longer = Math.min(2 * pauseMillis, MAX_BACKOFF_MILLIS);
                    return CompletableFuture.supplyAsync(
                                    () -> true,
                                    CompletableFuture.delayedExecutor(
                                            pauseMillis, TimeUnit.MILLISECONDS))
                            .thenCompose(
                                    elapsed -> whenVisible(id, scope, since, timeoutNanos, longer));
                });
    }

    /**
     * Reconstructs the original reply to an append that is already stored. Metadata is not
     * compared, because it describes the request and not its effect.
     *
     * @param isEquivalent compares events that another release of the application serialized
     * @param conflict the server's error; rethrown if the stored events differ
     */
    public AppendRequest.Result originalResultOf(
            AppendRequest append,
            BiPredicate<StoredEvent, AppendRequest.Write> isEquivalent,
            IdConflictException conflict) {
        Matcher id = ID.matcher(String.valueOf(conflict.getMessage()));
        if (id.find()) {
            awaitBriefly(UUID.fromString(id.group()));
        }
        AppendRequest.Result answer = null;
        List<Long> versions = new ArrayList<>();
        for (AppendRequest.Write write : append.writes()) {
            StoredEvent stored = find(write.id()).orElse(null);
            if (stored == null || !isSame(stored, write, isEquivalent)) {
                throw conflict;
            }
            versions.add(stored.version());
            answer = new AppendRequest.Result(stored.partition(), stored.sequence(), versions);
        }
        if (answer == null) {
            throw conflict;
        }
        return answer;
    }

    /** Returns true if the events match. For an erased event, only the stream is compared. */
    private static boolean isSame(
            StoredEvent stored,
            AppendRequest.Write write,
            BiPredicate<StoredEvent, AppendRequest.Write> isEquivalent) {
        return stored.stream().equals(write.stream())
                && (stored.isErased()
                        || (stored.name().equals(write.name())
                                && Arrays.equals(stored.payload(), write.payload()))
                        || isEquivalent.test(stored, write));
    }

    /** Waits for an event, but only briefly, because the user may lack permission to read it. */
    private void awaitBriefly(UUID id) {
        try {
            var unused =
                    whenVisible(id, RemoteCall.ANY_PARTITION, System.nanoTime(), LAG_NANOS, 1)
                            .join();
        } catch (CompletionException e) {
            // The caller then reports a conflict.
        }
    }
}
