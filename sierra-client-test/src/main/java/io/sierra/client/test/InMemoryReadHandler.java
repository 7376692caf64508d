package io.sierra.client.test;

import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.id.PartitionKey;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Executes the commands that read events against the in-memory test store. */
final class InMemoryReadHandler {
    private static final long DEFAULT_COUNT = 100;

    /** The order of {@code ESTREAMS}: by the UTF-8 bytes of the stream id. */
    private static final Comparator<List<InMemoryEvent>> BY_ID =
            Comparator.comparing(InMemoryReadHandler::utf8, Arrays::compareUnsigned);

    private final InMemoryEventStore store;

    InMemoryReadHandler(InMemoryEventStore store) {
        this.store = store;
    }

    private static byte[] utf8(List<InMemoryEvent> stream) {
        return idOf(stream).getBytes(StandardCharsets.UTF_8);
    }

    private static String idOf(List<InMemoryEvent> stream) {
        return stream.get(0).stream();
    }

    void answer(String command, ArgumentParser words, ReplyBuilder out) throws CommandException {
        switch (command) {
            case "EGET" -> {
                InMemoryEvent event = store.find(words.uuid("event id"));
                if (event == null) {
                    out.nothing();
                } else {
                    event.writeTo(out);
                }
            }
            case "ESCAN" -> {
                String stream = words.next("stream id");
                InMemoryScanCommand scan = new InMemoryScanCommand(words, /* ofStream= */ true);
                PartitionKey key = InMemoryEventStore.keyOf(stream, scan.key());
                scan.answer(store.log(stream, key), key, out);
            }
            case "EPSCAN" -> {
                int partition = words.partition(store);
                new InMemoryScanCommand(words, /* ofStream= */ false)
                        .answer(store.partition(partition), out);
            }
            case "ESVER" -> {
                String stream = words.next("stream id");
                PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
                words.requireEnd();
                last(store.lastVersion(stream, InMemoryEventStore.keyOf(stream, named)), out);
            }
            case "ESLIFE" -> generation(words, out);
            case "EPSEQ" -> last(store.lastSequence(words.partition(store)), out);
            case "ECOUNT" -> count(words, out);
            case "ESTREAMS" -> list(words, out);
            case "XLEN" -> out.number(entriesOf(words.next("stream id")).size());
            case "XRANGE" -> entries(words, /* isBackwards= */ false, out);
            case "XREVRANGE" -> entries(words, /* isBackwards= */ true, out);
            default ->
                    throw new CommandException(
                            "ERR the in-memory store does not support " + command);
        }
    }

    /** Executes {@code ESLIFE stream [PARTITION_KEY uuid] [WITH TRIMMED]}. */
    private void generation(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String stream = words.next("stream id");
        PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
        boolean withTrimmed = words.skipIf("WITH");
        if (withTrimmed && !words.skipIf("TRIMMED")) {
            throw words.unexpected("TRIMMED");
        }
        words.requireEnd();
        InMemoryEventLog log = store.log(stream, InMemoryEventStore.keyOf(stream, named));
        writeBounds(log, out.map(withTrimmed ? 5 : 4));
        out.simple("can_expire").bool(store.canExpire());
        if (withTrimmed) {
            last(log.latestRemovedMillis(), out.simple("latest_trimmed_time"));
        }
    }

    /** Writes the three fields that describe the versions of a stream. */
    static void writeBounds(InMemoryEventLog log, ReplyBuilder out) {
        out.simple("begins").number(log.generationStart());
        last(log.isEmpty() ? -1 : log.firstFrom(0), out.simple("first_version"));
        last(log.end() - 1, out.simple("last_version"));
    }

    private static void last(long last, ReplyBuilder out) {
        if (last < 0) {
            out.nothing();
        } else {
            out.number(last);
        }
    }

    /** Executes {@code ECOUNT [PREFIX text] [BY NAME|DAY]}. */
    private void count(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String prefix = "";
        String by = "";
        while (words.hasNext()) {
            if (words.skipIf("PREFIX")) {
                prefix = words.next("text after PREFIX");
            } else if (words.skipIf("BY")) {
                by = words.isNext("NAME") ? "names" : words.isNext("DAY") ? "days" : "";
                if (by.isEmpty()) {
                    throw words.unexpected("NAME or DAY after BY");
                }
                words.next(by);
            } else {
                throw words.unexpected("PREFIX, BY or end of input");
            }
        }
        List<List<InMemoryEvent>> streams = store.streams(prefix);
        Function<InMemoryEvent, String> group =
                by.equals("names") ? InMemoryEvent::originalName : InMemoryReadHandler::dayOf;
        Map<String, Integer> groups = new TreeMap<>();
        streams.forEach(stream ->
                stream.forEach(event -> groups.merge(group.apply(event), 1, Integer::sum)));
        out.map(by.isEmpty() ? 2 : 3).simple("streams").number(streams.size());
        out.simple("events").number(groups.values().stream().mapToLong(Integer::longValue).sum());
        if (!by.isEmpty()) {
            out.simple(by).map(groups.size());
            groups.forEach((name, events) -> out.bulk(name).number(events));
        }
    }

    private static String dayOf(InMemoryEvent event) {
        return Instant.ofEpochMilli(event.timestampMillis())
                .atOffset(ZoneOffset.UTC)
                .toLocalDate()
                .toString();
    }

    /** Executes {@code ESTREAMS [PREFIX text] [AFTER stream] [COUNT n] [WITH ...]}. */
    private void list(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String prefix = "";
        byte[] after = {};
        long count = DEFAULT_COUNT;
        boolean withVersion = false;
        boolean withTime = false;
        boolean withEvents = false;
        while (words.hasNext()) {
            if (words.skipIf("PREFIX")) {
                prefix = words.next("text after PREFIX");
            } else if (words.skipIf("AFTER")) {
                after = words.bytes("stream id after AFTER");
            } else if (words.skipIf("COUNT")) {
                count = words.number("number");
                if (count == 0) {
                    throw new CommandException("INVALIDARG number 0 must not be less than 1");
                }
            } else if (words.skipIf("WITH")) {
                while (words.isNext("VERSION") || words.isNext("TIME") || words.isNext("EVENTS")) {
                    withVersion |= words.skipIf("VERSION");
                    withTime |= words.skipIf("TIME");
                    withEvents |= words.skipIf("EVENTS");
                }
            } else {
                throw words.unexpected("PREFIX, AFTER, COUNT, WITH or end of input");
            }
        }
        byte[] start = after;
        List<List<InMemoryEvent>> rest =
                store.streams(prefix).stream()
                        .filter(stream -> Arrays.compareUnsigned(utf8(stream), start) > 0)
                        .sorted(BY_ID)
                        .toList();
        int end = (int) Math.min(count, rest.size());
        while (end > 0
                && end < rest.size()
                && idOf(rest.get(end)).equals(idOf(rest.get(end - 1)))) {
            end++; // streams with the same id stay on one page
        }
        out.map(2).simple("has_more").bool(end < rest.size()).simple("streams").array(end);
        for (List<InMemoryEvent> stream : rest.subList(0, end)) {
            InMemoryEvent last = stream.get(stream.size() - 1);
            out.map(3 + (withVersion ? 1 : 0) + (withTime ? 1 : 0) + (withEvents ? 1 : 0));
            out.simple("stream_id").bulk(last.stream());
            out.simple("partition_key").simple(last.key());
            out.simple("partition_id").number(last.partition());
            if (withVersion) {
                out.simple("stream_version").number(last.version());
            }
            if (withTime) {
                out.simple("timestamp").number(last.timestampMillis());
            }
            if (withEvents) {
                out.simple("events").number(stream.size());
            }
        }
    }

    /** Returns the stream's events under its default partition key, or else under any other key. */
    private List<InMemoryEvent> entriesOf(String stream) throws CommandException {
        List<InMemoryEvent> events = store.stream(stream, InMemoryEventStore.keyOf(stream, null));
        return events.isEmpty()
                ? store.streams(stream).stream()
                        .filter(other -> idOf(other).equals(stream))
                        .findFirst()
                        .orElse(List.of())
                : events;
    }

    /** Executes {@code XRANGE stream start end [COUNT n]} or {@code XREVRANGE}. */
    private void entries(ArgumentParser words, boolean isBackwards, ReplyBuilder out)
            throws CommandException {
        List<InMemoryEvent> events = new ArrayList<>(entriesOf(words.next("stream id")));
        Bound from = Bound.of(words);
        Bound to = Bound.of(words);
        long count = words.skipIf("COUNT") ? words.number("number after COUNT") : Long.MAX_VALUE;
        words.requireEnd();
        Bound first = isBackwards ? to : from;
        Bound last = isBackwards ? from : to;
        events.removeIf(event -> !first.admits(event, 1) || !last.admits(event, -1));
        if (isBackwards) {
            Collections.reverse(events);
        }
        int end = (int) Math.min(count, events.size());
        out.array(end);
        for (InMemoryEvent event : events.subList(0, end)) {
            out.array(2).bulk(event.timestampMillis() + "-" + event.version());
            out.array(event.formerName() == null ? 8 : 10);
            out.bulk("name").bulk(event.name()).bulk("payload").bulk(event.payload());
            out.bulk("metadata")
                    .bulk(event.metadata())
                    .bulk("event_id")
                    .bulk(event.id().toString());
            if (event.formerName() != null) {
                out.bulk("erased").bulk(event.formerName());
            }
        }
    }

    /**
     * A bound of an {@code XRANGE}: a stream version, or a timestamp if the id has no version.
     *
     * @param isAfterZero true for {@code (0-0}, which excludes only an entry with exactly that id
     */
    private record Bound(long value, boolean isTime, boolean isExclusive, boolean isAfterZero) {
        private static final String EXPECTED =
                "id of an entry (-, +, milliseconds or milliseconds-version)";

        static Bound of(ArgumentParser words) throws CommandException {
            String word = words.next(EXPECTED);
            if (word.equals("-") || word.equals("+")) {
                return new Bound(word.equals("-") ? 0 : Long.MAX_VALUE, false, false, false);
            }
            if (!word.matches("\\(?\\d{1,18}(-\\d{1,18})?")) {
                throw words.unexpected(EXPECTED);
            }
            String[] numbers = word.replace("(", "").split("-", -1);
            return new Bound(
                    Long.parseLong(numbers[numbers.length - 1]),
                    numbers.length == 1,
                    word.startsWith("("),
                    word.equals("(0-0"));
        }

        /** Returns true if the event is within this lower (direction 1) or upper (-1) bound. */
        boolean admits(InMemoryEvent event, int direction) {
            if (isAfterZero && direction > 0) {
                return event.timestampMillis() > 0 || event.version() > 0;
            }
            long position = isTime ? event.timestampMillis() : event.version();
            int order =
                    direction > 0 ? Long.compare(position, value) : Long.compare(value, position);
            return order > 0 || (order == 0 && !isExclusive);
        }
    }
}
