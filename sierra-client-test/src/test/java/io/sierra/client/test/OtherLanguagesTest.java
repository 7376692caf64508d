package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Metadata;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the client with the events and snapshots that the clients of other languages store. */
@ParameterizedClass(name = "server: {0}")
@MethodSource("io.sierra.client.test.StoreUnderTest#kinds")
@ScaledTest
@IntegrationTest
class OtherLanguagesTest {
    private static final String STREAM = "order-1";
    private static final String SNAPSHOTS = STREAM + "~";
    private static final String KEY = StreamId.of(STREAM).defaultPartitionKey().toString();
    private static final OrderFixture.Command ADD = new OrderFixture.Add(BigDecimal.ONE);

    sealed interface Event {}

    @EventName("Paid")
    record Paid() implements Event {}

    @EventName(value = "Shipped", version = 2)
    record Shipped(String carrier) implements Event {}

    private final StoreUnderTest store;
    private final SierraClient client;

    OtherLanguagesTest(boolean isReal) throws IOException {
        store = new StoreUnderTest(isReal);
        client = store.client;
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private TypedEvents<Event> events(Codec codec) {
        return client.store(
                EventTypes.of(Event.class, codec)
                        .upcast("Shipped", 1, json -> json.put("carrier", "post")));
    }

    private void append(String stream, String name, String payload, String metadata) {
        client.command(
                        "EAPPEND",
                        stream,
                        name,
                        "PARTITION_KEY",
                        KEY,
                        "PAYLOAD",
                        payload,
                        "METADATA",
                        metadata)
                .join();
    }

    private String appendFoldSnapshot(String name, String initial, int lastVersion) {
        String metadata =
                "{\"fold\":\"python/%s\",\"fold_version\":1,\"fold_initial\":\"%s\",\"last_version\":%d}"
                        .formatted(name, initial, lastVersion);
        append(SNAPSHOTS, "Snapshot", "{\"open\":99,\"events\":99}", metadata);
        return metadata;
    }

    private CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> handler() {
        return client.store(OrderFixture.TYPES)
                .handler(OrderFixture.RULES)
                .snapshots(1, OrderFixture.State.class, 1);
    }

    /** Returns a field of {@code ESLIFE} for the snapshot stream. */
    private RespValue snapshotBound(String field) {
        try {
            return client.command("ESLIFE", SNAPSHOTS, "PARTITION_KEY", KEY)
                    .join()
                    .asDictionary()
                    .get(field);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void payloadWithoutData_isAnObjectWithoutFields() {
        append(STREAM, "Paid", "", "");
        append(STREAM, "Paid", "null", "");
        append(STREAM, "Shipped", "", "");

        for (Codec codec : List.of(new JacksonCodec(new ObjectMapper()), new Jackson3Codec())) {
            assertThat(events(codec).read(STREAM))
                    .extracting(Recorded::event)
                    .containsExactly(new Paid(), new Paid(), new Shipped("post"));
        }
    }

    @Test
    void metadata_ofAnyForm_isReadable_andAnAbsentVersionIsOne() {
        for (String metadata :
                List.of("text", "[1]", "{\"a\":\"\\u12", "{\"a\":{\"event_version\":\"2\"}}")) {
            append(STREAM, "Shipped", "{}", metadata);
        }
        for (String version : List.of("\"2\"", "2")) {
            String metadata = "{\"a\":[{\"b\":\"},\"}],\"event_version\":" + version + "}";
            append(STREAM, "Shipped", "{\"carrier\":\"ship\"}", metadata);
        }

        assertThat(events(new Jackson3Codec()).read(STREAM))
                .extracting(stored -> ((Shipped) stored.event()).carrier())
                .containsExactly("post", "post", "post", "post", "ship", "ship");
    }

    @Test
    void eventVersion_isWrittenOnlyAboveOne() {
        TypedEvents<Event> events = events(new Jackson3Codec());

        events.append(
                STREAM,
                ExpectedVersion.any(),
                List.of(new Paid(), new Shipped("ship")),
                /* id= */ null,
                Metadata.NONE.with("event_version", "7"));

        assertThat(events.read(STREAM))
                .extracting(stored -> stored.metadata().entries())
                .containsExactly(Map.of(), Map.of("event_version", "2"));
    }

    @Test
    void trimToSnapshots_failsUntilTheSnapshotsOfFoldsAreErased() throws InterruptedException {
        var handler = handler();
        for (int i = 0; i < 3; i++) {
            handler.handle(STREAM, ADD);
        }
        RealCluster.await(
                "the snapshots are stored",
                () -> snapshotBound("last_version").equals(new RespValue.Int(2)));
        appendFoldSnapshot("total", "0", 2);

        assertThat(handler().state(STREAM).events()).isEqualTo(3);
        assertThatThrownBy(() -> handler.trimToSnapshots(STREAM))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll(
                        "the fold python/total",
                        "EERASE order-1~ <version> <version> PARTITION_KEY " + KEY,
                        "[3]");
        client.command("EERASE", SNAPSHOTS, 3, 3, "PARTITION_KEY", KEY).join();
        assertThat(handler.trimToSnapshots(STREAM).events()).isEqualTo(2);
    }

    @Test
    void snapshotCleanup_keepsTheNewestOfEachFoldUnchanged() throws InterruptedException {
        append("other", "Paid", "", "");
        client.command("ETRIM", "other", "ALL", "PARTITION_KEY", KEY).join(); // enables the cleanup
        String superseded = appendFoldSnapshot("total", "0", 0);
        String[] newest = {
            appendFoldSnapshot("total", "0", 1),
            appendFoldSnapshot("total", "1", 1),
            appendFoldSnapshot("count", "0", 1)
        };

        var handler = handler();
        for (int version = 4; version <= 9; version++) {
            handler.handle(STREAM, ADD);
        }

        RealCluster.await(
                "old snapshots are trimmed",
                () -> snapshotBound("first_version").equals(new RespValue.Int(8)));
        assertThat(client.command("ESCAN", SNAPSHOTS, "-", "+", "PARTITION_KEY", KEY).join())
                .asString()
                .contains(newest)
                .doesNotContain(superseded);
    }
}
