package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.CommandId;
import io.sierra.client.EventQuery;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.OrderFixture.Event;
import io.sierra.client.test.OrderFixture.Paid;
import io.sierra.client.test.OrderFixture.Placed;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which queries fail at trimmed events, against both the in-memory store and a server. */
@ParameterizedClass(name = "server: {0}")
@ValueSource(booleans = {false, true})
@IntegrationTest
class TrimmedReadTest {
    private static final String STREAM = "order:{shop}";
    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");
    private static final Event PAID = new Paid("p");

    private final StoreUnderTest store;
    private final TypedEvents<Event> orders;
    private final EventQuery<Event> query;

    /** Stores five events, whose version is also their sequence and their second. */
    TrimmedReadTest(boolean isReal) throws IOException {
        store = new StoreUnderTest(isReal);
        orders = store.client.store(OrderFixture.TYPES);
        query = orders.read(STREAM);
        for (int version = 0; version < 5; version++) {
            orders.transaction()
                    .append(
                            STREAM,
                            ExpectedVersion.any(),
                            PAID,
                            Metadata.NONE,
                            UUID.randomUUID(),
                            START.plusSeconds(version))
                    .commit();
        }
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private static void assertReads(EventQuery<Event> read, Long... versions) {
        assertThat(read.stream().map(Recorded::version)).containsExactly(versions);
        assertThat(read.listAsync().join()).hasSize(versions.length);
    }

    private static void assertFails(EventQuery<Event> read) {
        assertThatThrownBy(() -> read.stream().toList())
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("allowTrimmed()");
        assertThatThrownBy(() -> read.listAsync().join())
                .hasCauseInstanceOf(ExpiredEventsException.class);
    }

    @Test
    void read_failsOnlyIfItsRangeHasTrimmedEvents() {
        store.client.trimBefore(STREAM, 2);

        for (EventQuery<Event> all :
                List.of(
                        query,
                        orders.readTag("shop"),
                        orders.readPartition(store.client.partitionOf(STREAM)))) {
            assertFails(all);
            assertFails(all.from(1));
            assertFails(all.limit(1));
            assertFails(all.only(Placed.class));
            assertFails(all.until(START.plusSeconds(3)));
            assertFails(all.since(START.plusSeconds(1)));
            assertFails(all.backwards());
            assertFails(all.backwards().limit(4));
            assertFails(all.backwards().from(1));
            assertFails(all.backwards().only(Placed.class).limit(1));
            assertReads(all.allowTrimmed(), 2L, 3L, 4L);
            assertReads(all.from(2), 2L, 3L, 4L);
            assertReads(all.from(9));
            assertReads(all.limit(0));
            assertReads(all.since(START.plusSeconds(2)), 2L, 3L, 4L);
            assertReads(all.backwards().since(START.plusSeconds(3)), 4L, 3L);
            assertReads(all.backwards().limit(3), 4L, 3L, 2L);
        }
        assertThat(query.backwards().stream().findFirst()).isPresent();
        assertFails(query.notBefore(orders.append(STREAM, ExpectedVersion.any(), PAID)));
    }

    @Test
    void read_streamWithoutRemainingEvents_fails() {
        store.client.trim(STREAM, 0);

        assertFails(query);
        assertFails(query.backwards().limit(1));
        assertReads(query.from(5));
        assertReads(orders.read("unknown"));
    }

    @Test
    void read_deletedStream_failsOnlyIfItStartsAmongTheDeletedEvents() {
        store.client.trimAll(STREAM, CommandId.of("delete"));
        assertReads(query);
        orders.append(STREAM, ExpectedVersion.empty(), PAID);

        assertReads(query, 5L);
        assertReads(query.from(0), 5L);
        assertReads(query.from(5), 5L);
        assertReads(query.backwards(), 5L);
        assertFails(query.from(4));
        assertFails(query.backwards().from(4));
    }

    @Test
    void read_streamIsDeletedBetweenPages_fails() {
        for (int i = 0; i < 4; i++) {
            orders.append(STREAM, ExpectedVersion.any(), Collections.nCopies(600, PAID));
        }
        List<Iterator<Recorded<Event>>> reads =
                List.of(query.iterator(), query.backwards().iterator());
        reads.forEach(Iterator::next); // prefetches the second page, but not the third

        store.client.trimAll(STREAM, CommandId.of("delete"));

        for (Iterator<Recorded<Event>> read : reads) {
            assertThatThrownBy(() -> read.forEachRemaining(_ -> {}))
                    .isInstanceOf(ExpiredEventsException.class);
        }
    }

    @Test
    void readTag_ignoresOtherTagsSnapshotsAndErasures() {
        String neighbor = "{0}";
        for (int i = 1;
                store.client.partitionOf(neighbor) != store.client.partitionOf(STREAM);
                i++) {
            neighbor = "{" + i + "}";
        }
        for (String stream : List.of(neighbor, STREAM + "~")) {
            store.client
                    .store(EventTypes.raw())
                    .append(stream, ExpectedVersion.any(), new RawEvent("Snapshot", new byte[0]));
            store.client.trim(stream, 0);
        }
        store.client.erase(STREAM, 0, 2, CommandId.of("erase"));

        assertReads(orders.readTag("shop"), 3L, 4L);
        assertReads(query, 3L, 4L);
    }
}
