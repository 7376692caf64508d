package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Checks that Kafka records are unchanged {@link NumberedEvent}s, in stream order without gaps. */
final class KafkaRecordChecker {
    private final boolean exactlyOnce;
    private final Map<String, Long> nextVersions = new HashMap<>();
    private long events;
    private long duplicates;

    KafkaRecordChecker(boolean exactlyOnce) {
        this.exactlyOnce = exactlyOnce;
    }

    void check(ConsumerRecord<String, byte[]> record) {
        NumberedEvent event =
                new NumberedEvent(
                        record.key(), Long.parseLong(header(record, "sierra.stream_version")));
        require(Arrays.equals(record.value(), event.payload()), "%s has a wrong payload", event);
        requireHeader(record, "sierra.event_id", event.id().toString());
        requireHeader(record, "sierra.event_name", event.name());
        requireHeader(record, "sierra.metadata", event.metadata());

        long next = nextVersions.getOrDefault(event.stream(), 0L);
        require(event.version() <= next, "%s arrived before version %d", event, next);
        if (event.version() == next) {
            nextVersions.put(event.stream(), next + 1);
            events++;
        } else {
            require(!exactlyOnce, "%s arrived twice", event);
            duplicates++;
        }
    }

    /** Returns the number of distinct events so far. */
    long events() {
        return events;
    }

    long duplicates() {
        return duplicates;
    }

    private static void requireHeader(ConsumerRecord<?, ?> record, String name, String expected) {
        String actual = header(record, name);
        require(
                actual.equals(expected),
                "%s of %s is %s instead of %s",
                name,
                record.key(),
                actual,
                expected);
    }

    private static String header(ConsumerRecord<?, ?> record, String name) {
        Header header = record.headers().lastHeader(name);
        if (header == null) {
            throw new InvariantViolation("the header " + name + " is missing from " + record);
        }
        return new String(header.value(), UTF_8);
    }
}
