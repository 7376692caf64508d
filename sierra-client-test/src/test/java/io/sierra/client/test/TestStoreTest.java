package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.EventQuery;
import io.sierra.client.EventTypes;
import io.sierra.client.Metadata;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the same operations against the in-memory store and a server, and compares the results. */
@IntegrationTest
class TestStoreTest {
    private static final int OPERATIONS = 80;
    private static final String ID = "00000000-0000-4000-8000-000000000001";
    private static final String KEY = "11111111-1111-4111-8111-111111111111";
    private static final String KEY_OF_THE_SAME_PARTITION = "11111111-1111-4111-8111-111111111112";

    private static RealServer server;
    private static SierraClient real;
    private static SierraClient memory;

    @BeforeAll
    static void open() throws IOException {
        server = RealServer.withLongSegments();
        real = TestStore.open("127.0.0.1:" + server.address().getPort());
        memory = TestStore.open(/* nodes= */ null);
    }

    @AfterAll
    static void close() throws IOException {
        memory.close();
        real.close();
        server.close();
    }

    /** One of the two stores under test, with the prefix for its stream ids. */
    private record StoreUnderTest(SierraClient client, String base) {
        TypedEvents<RawEvent> events() {
            return client.store(EventTypes.raw());
        }

        String append(String stream, int count) {
            return show(
                    events().append(stream, ExpectedVersion.any(), Collections.nCopies(count, A)));
        }

        Object command(Object... words) {
            return client.command(
                            (String) words[0], List.of(words).subList(1, words.length).toArray())
                    .join();
        }
    }

    private static final RawEvent A = new RawEvent("A", new byte[] {0, 13, 10, -1});

    @FunctionalInterface
    private interface Operation {
        Object on(StoreUnderTest store) throws Exception;
    }

    private record Step(String text, Operation operation) {
        @Override
        public String toString() {
            return text;
        }
    }

    private static void assertSame(Step step, String base) {
        assertThat(resultOf(step, new StoreUnderTest(memory, base)))
                .as(step.text)
                .isEqualTo(resultOf(step, new StoreUnderTest(real, base)));
    }

    /** Runs a step and returns its result, with ids and timestamps masked. */
    private static String resultOf(Step step, StoreUnderTest store) {
        Object result;
        try {
            result = step.operation.on(store);
        } catch (Exception e) {
            Throwable cause =
                    e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            if (cause instanceof OutcomeUnknownException
                    && String.valueOf(cause.getMessage()).contains("WRONGVER")) {
                // A late reply made the client resend an append that expects a future version. Only
                // this test
                // knows that no other append can let the first copy succeed.
                return resultOf(step, store);
            }
            result =
                    switch (cause) {
                        case RefusedException refused -> "refused: " + refused.code();
                        case ConflictException conflict -> "is at " + conflict.currentVersion();
                        default -> cause.getClass().getSimpleName();
                    };
        }
        return String.valueOf(result)
                .replaceAll("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "id")
                .replaceAll("\\b\\d{13}\\b", "time");
    }

    private static String show(Appended appended) {
        return appended.stream() + " " + appended.lastVersion() + " " + appended.lastSequence();
    }

    private static String show(Recorded<RawEvent> stored) {
        return stored.stream()
                + " "
                + stored.version()
                + " "
                + stored.sequence()
                + " "
                + stored.event().name()
                + " "
                + stored.event().payload().length
                + stored.metadata();
    }

    private static List<String> show(Stream<Recorded<RawEvent>> events) {
        return events.map(TestStoreTest::show).toList();
    }

    private static List<String> follow(StoreUnderTest store, String stream, long version)
            throws Exception {
        List<String> seen = new ArrayList<>();
        CountDownLatch end = new CountDownLatch(1);
        Subscription subscription =
                store.events().follow().stream(stream, version)
                        .onCaughtUp(_ -> end.countDown())
                        .start(event -> seen.add(show(event)));
        if (version < 0) {
            subscription.join(); // rethrows the subscription's failure
        }
        assertThat(end.await(20, TimeUnit.SECONDS)).isTrue();
        subscription.close();
        subscription.join();
        return seen;
    }

    /**
     * Retries an append while its outcome is unknown. If a busy machine delays the reply, the
     * client sends a second copy, and a rejection of one copy does not prove that the other failed.
     */
    private static Appended appendUntilKnown(StoreUnderTest store, RawEvent event) {
        for (int attempt = 1; ; attempt++) {
            try {
                return store.events().append("s", ExpectedVersion.any(), event);
            } catch (OutcomeUnknownException e) {
                if (attempt == 5) {
                    throw new AssertionError("no attempt has a known outcome", e);
                }
            }
        }
    }

    private static Step command(Object... words) {
        return new Step(List.of(words).toString(), store -> store.command(words));
    }

    /** Returns invalid and unusual operations. The stream {@code s} has three events. */
    static Stream<Step> rareCases() {
        String longName = "n".repeat(256);
        RawEvent large = new RawEvent("A", new byte[33 << 20]);
        Instant before1970 = Instant.EPOCH.minusMillis(1);
        return Stream.of(
                new Step("read from -1", s -> show(s.events().read("s").from(-1).stream())),
                new Step(
                        "read backwards from -1",
                        s -> show(s.events().read("s").from(-1).backwards().stream())),
                new Step("until 1969", s -> show(s.events().read("s").until(before1970).stream())),
                new Step("until ever", s -> show(s.events().read("s").until(Instant.MAX).stream())),
                new Step("append at -1", s -> s.events().append("s", ExpectedVersion.at(-1), A)),
                new Step(
                        "long name",
                        s ->
                                s.events()
                                        .append(
                                                "s",
                                                ExpectedVersion.any(),
                                                new RawEvent(longName, new byte[0]))),
                new Step("33 MB", s -> appendUntilKnown(s, large)),
                new Step("erase from -1", s -> s.client.erase("s", -1, 1, CommandId.of("1"))),
                new Step("erase $users", s -> s.client.erase("$users", CommandId.of("2"))),
                new Step(
                        "erased from files",
                        s -> {
                            s.append("personal", 1);
                            s.client.erase("personal", CommandId.of("3"));
                            return s.client.isErasedFromFiles("personal");
                        }),
                new Step("follow from -1", s -> follow(s, "s", -1)),
                new Step(
                        "follow a name of two lines",
                        s -> s.append("two\r\n", 2) + follow(s, "two\r\n", 0)),
                new Step(
                        "time of one append",
                        s ->
                                s.append("long", 5_000)
                                        + s.events().read("long").stream()
                                                .map(Recorded::time)
                                                .distinct()
                                                .count()),
                command("EAPPEND", "a", "A", "{}", "EVENT_ID", ID),
                command("EAPPEND", "b", "A", "EVENT_ID", ID),
                command("EAPPEND", "a", "B", "EVENT_ID", ID),
                command("EMAPPEND", KEY, "c", "A", "EVENT_ID", ID, "c", "A", "EVENT_ID", ID),
                command("EAPPEND", "d", "A", "PARTITION_KEY", KEY),
                command("EAPPEND", "d", "A", "PARTITION_KEY", KEY_OF_THE_SAME_PARTITION),
                command("ESCAN", "d", "-", "+", "PARTITION_KEY", KEY_OF_THE_SAME_PARTITION),
                command("XRANGE", "d", "-", "+"),
                command("EAPPEND", "$erased", "A"),
                command("EAPPEND", "$users", "A", "PARTITION_KEY", KEY),
                command("EMAPPEND", KEY, "c", "A", "$group-größe", "A"),
                command("EAPPEND", "$group-größe", "GroupChanged", "{}"),
                command("EAPPEND", "$group-größe", "A"),
                command("EAPPEND", "$processor-größe-1", "A", "PARTITION_KEY", KEY),
                command("EAPPEND", "e", "A", "PARTITION_KEY", SystemStreams.keyOfOrders(3)),
                command("EAPPEND", "s", "A", "TIMESTAMP", "2026-01-01"),
                command("EAPPEND", "s", "A", "TIMESTAMP", "yesterday"),
                command("EAPPEND", "s", "A", "PAYLAOD", "x"),
                command("EAPPEND", "s", "A", "EXPECTED_VERSION=empty"),
                command("EAPPEND", "s", "A", "TIMESTAMP", "1700000000"),
                command("ESCAN", "s", "-", "+", "FROMTIME", "1700000000"),
                command("EAPPEND", "f", "{}"),
                command("EAPPEND", "f", "{}", "VERBATIM", "TIMESTAMP", "1970-01-21T00:00:00Z"),
                command("EMAPPEND", KEY, "c", "A", "paylaod", "x"),
                command("XRANGE", "f", "(0-0", "+"),
                command("EMAPPEND", KEY, "c", "A", "PAYLOAD", "", "payload", "A"),
                command("ESCAN", "s", "0", "0"),
                command("ESCAN", "s", "x", "+"),
                command("ESCAN", "s", "-", "+", "FIELDS", "3", "payload", "erased", "event_name"),
                command("ESCAN", "s", "-", "+", "FIELDS", "0"),
                command("ESCAN", "s", "-", "+", "FIELDS", "1", "name"),
                command("ESCAN", "s", "+", "+"),
                command("ESCAN", "s", "-", "+", "REV"),
                command("ESCAN", "s", "2", "1", "REV", "PREVIEW", "1"),
                command("ESCAN", "s", "-", "+", "COUNT", "3", "NAMES", "1", "A"),
                command("ESCAN", "s", "+", "2", "COUNT", "0", "NAMES", "1", "A"),
                command("ESCAN", "s", "+", "2", "COUNT", "0"),
                command("EPSCAN", KEY, "-", "+", "COUNT", "1"),
                command("EPSCAN", "32", "-", "+"),
                command("EPSEQ", "x"),
                command("ESTREAMS", "PREFIX", "s", "COUNT", "1", "WITH", "VERSION"),
                command("ESTREAMS", "AFTER", "a", "COUNT", "0"),
                command("ECOUNT", "PREFIX", "s"),
                command("ECOUNT", "PREFIX", "d", "BY", "DAY"),
                command("XLEN", "s"),
                command("XREVRANGE", "s", "+", "(0-0", "COUNT", "1"),
                command("XRANGE", "s", "now", "+"));
    }

    @Test
    void edgeCases_matchRealServer() {
        assertSame(new Step("begin", store -> store.append("s", 3)), "");
        rareCases().forEach(step -> assertSame(step, ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "payload",
                "METADATA",
                "Timestamp",
                "event_id",
                "TIMESTAMPS",
                "PARTITION_KEY"
            })
    void streamNamedLikeOption_acceptsMultiEventAppend(String stream) {
        for (SierraClient client : List.of(memory, real)) {
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            List<RawEvent> two = List.of(A, new RawEvent("5", new byte[0]));
            Appended last =
                    events.append(
                            stream,
                            ExpectedVersion.empty(),
                            two,
                            CommandId.of(stream),
                            Metadata.correlation("c"));
            assertThat(last.lastVersion()).isOne();
            assertThat(events.read(stream)).extracting(Recorded::event).hasSize(2);
            assertThat(
                            events.append(
                                    stream,
                                    ExpectedVersion.empty(),
                                    two,
                                    CommandId.of(stream),
                                    Metadata.NONE))
                    .as("a repetition")
                    .isEqualTo(last);
        }
    }

    @Test
    void timeInEarly1970_isNotTakenForSeconds() {
        Instant time = Instant.ofEpochMilli(1_700_000_000L);
        for (SierraClient client : List.of(memory, real)) {
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            events.transaction()
                    .append(
                            "old",
                            ExpectedVersion.empty(),
                            A,
                            Metadata.NONE,
                            UUID.randomUUID(),
                            time)
                    .commit();
            assertThat(events.read("old").since(time).until(time.plusMillis(1)))
                    .extracting(Recorded::time)
                    .containsExactly(time);
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 3, 10);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @SampledTest
    void randomOperations_matchRealServer(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < OPERATIONS; i++) {
            assertSame(draw(random), "t" + seed);
        }
    }

    /** Picks one of a few stream id patterns, some of which share a tag. */
    private static String stream(Random random) {
        return List.of("", "ü", "{%s}", "{%s}:1", "{%s}:2").get(random.nextInt(5));
    }

    private static ExpectedVersion expected(Random random) {
        return switch (random.nextInt(8)) {
            case 0 -> ExpectedVersion.empty();
            case 1 -> ExpectedVersion.exists();
            case 2, 3 -> ExpectedVersion.at(random.nextInt(12));
            default -> ExpectedVersion.any();
        };
    }

    private static Step draw(Random random) {
        String form = stream(random);
        int number = random.nextInt(10);
        int count = 1 + random.nextInt(3);
        return switch (random.nextInt(10)) {
            case 0, 1, 2 -> {
                ExpectedVersion expected = expected(random);
                CommandId id = random.nextBoolean() ? null : CommandId.of("c" + number);
                RawEvent event =
                        new RawEvent(random.nextBoolean() ? "A" : "größe", new byte[count]);
                yield step(
                        "append %s %s %s".formatted(count, expected, id),
                        form,
                        (store, stream) ->
                                show(
                                        store.events()
                                                .append(
                                                        stream,
                                                        expected,
                                                        Collections.nCopies(count, event),
                                                        id == null
                                                                ? null
                                                                : CommandId.of(store.base + id),
                                                        Metadata.NONE)));
            }
            case 3 -> {
                String other = stream(random);
                ExpectedVersion condition = ExpectedVersion.at(number);
                yield step(
                        "check and append to " + other,
                        form,
                        (store, stream) -> {
                            Transaction<RawEvent> both = store.events().transaction();
                            both.check(stream, condition);
                            both.append(other.formatted(store.base), ExpectedVersion.any(), A);
                            return show(both.commit());
                        });
            }
            case 4, 5 -> {
                boolean isBackwards = random.nextBoolean();
                boolean isWhole = random.nextBoolean();
                yield step(
                        "read %d %d %s %s".formatted(number, count, isBackwards, isWhole),
                        form,
                        (store, stream) -> {
                            EventQuery<RawEvent> query = store.events().read(stream);
                            query = isBackwards ? query.backwards() : query;
                            return show(
                                    (isWhole ? query : query.from(number).limit(count)).stream());
                        });
            }
            case 6 ->
                    step(
                            "erase " + number,
                            form,
                            (store, stream) ->
                                    store.client.erase(
                                            stream,
                                            count,
                                            number,
                                            CommandId.of(store.base + number % 4)));
            case 7 ->
                    step(
                            "follow " + number,
                            form,
                            (store, stream) -> follow(store, stream, number));
            case 8 -> {
                List<Object> options =
                        List.of(
                                        List.<Object>of(),
                                        List.<Object>of("NAMES", 1, "A"),
                                        List.<Object>of("TOTIME", "2100-01-01"))
                                .get(random.nextInt(3));
                Object end = random.nextBoolean() ? "-" : number + 2;
                yield step(
                        "scan %s %s %s %s".formatted(number, end, count, options),
                        form,
                        (store, stream) -> {
                            List<Object> words =
                                    new ArrayList<>(List.of("ESCAN", stream, number, end));
                            words.addAll(List.of("COUNT", count - 1));
                            words.addAll(options);
                            return store.command(words.toArray());
                        });
            }
            default ->
                    step(
                            "lists",
                            form,
                            (store, stream) ->
                                    List.of(
                                            store.command("ECOUNT", "PREFIX", stream, "BY", "NAME"),
                                            store.command(
                                                    "ESTREAMS", "PREFIX", stream, "COUNT", count),
                                            store.command("XRANGE", stream, "0-" + number, "+"),
                                            store.command(
                                                    "EPSCAN", number, "+", "-", "COUNT", count)));
        };
    }

    @FunctionalInterface
    private interface StreamOperation {
        Object on(StoreUnderTest store, String stream) throws Exception;
    }

    private static Step step(String text, String form, StreamOperation operation) {
        return new Step(
                text + " of " + form,
                store ->
                        operation.on(
                                store,
                                form.contains("%s")
                                        ? form.formatted(store.base)
                                        : store.base + form));
    }
}
