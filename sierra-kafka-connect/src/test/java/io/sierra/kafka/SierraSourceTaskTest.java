package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.resp.RespValue;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class SierraSourceTaskTest extends AbstractTaskTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(32, 2).withSegmentSizeBytes(1 << 20);

    @Test
    void record_hasTheEventsFields() throws Exception {
        byte[] binary = {0, -1, -2};
        RespValue appended =
                call(
                        "EAPPEND",
                        "客户-1",
                        "Größe",
                        "PAYLOAD",
                        binary,
                        "METADATA",
                        "{\"a\": \"ö\\n\"}",
                        "TIMESTAMP",
                        1234);
        call("EAPPEND", "客户-1", "Empty", "METADATA", binary);
        worker.restart();

        List<SourceRecord> records = worker.take(2);

        SourceRecord first = records.getFirst();
        assertThat(first.key()).isEqualTo("客户-1");
        assertThat(first.value()).isEqualTo(binary);
        assertThat(first.timestamp()).isNull();
        assertThat(headersOf(first))
                .containsEntry("sierra.event_id", appended.asDictionary().text("event_id"))
                .containsEntry(
                        "sierra.partition_key", appended.asDictionary().text("partition_key"))
                .containsEntry("sierra.event_name", "Größe")
                .containsEntry("sierra.stream_version", "0")
                .containsEntry("sierra.timestamp", "1234")
                .containsEntry("sierra.metadata", "{\"a\": \"ö\\n\"}")
                .containsKey("sierra.transaction_id");
        assertThat(records.getLast().value()).isEqualTo(new byte[0]);
        assertThat(headersOf(records.getLast())).containsEntry("sierra.metadata_base64", "AP/+");
        assertThat(call("ESUBS").toString()).contains("kafka-connect-größe 客户");
    }

    @Test
    void restartAfterEveryRecord_publishesEachEventOnce() throws Exception {
        call("EAPPEND", "a", "E", "0");
        call(
                "EMAPPEND",
                UUID.randomUUID(),
                "t",
                "E",
                "PAYLOAD",
                "1",
                "u",
                "E",
                "PAYLOAD",
                "2",
                "t",
                "E",
                "PAYLOAD",
                "3");
        call("EAPPEND", "b", "E", "4");
        call("EAPPEND", "a", "E", "5");
        List<String> all = List.of("0", "1", "2", "3", "4", "5");

        for (int committed = 0; committed < all.size(); committed++) {
            worker.restart();
            List<SourceRecord> rest = worker.take(all.size() - committed);
            assertThat(rest)
                    .map(AbstractTaskTest::textOf)
                    .isEqualTo(all.subList(committed, all.size()));
            worker.commit(rest.getFirst());
        }
    }

    @Test
    void snapshotsSystemStreamsAndErasedEvents_areSkipped() throws Exception {
        call("EAPPEND", "a~", "Snapshot");
        call("EAPPEND", "$processor-p-1", "ProcessorChanged");
        call("EAPPEND", "b", "E", "secret");
        call("EERASE", "b", "-", "+");
        call("EAPPEND", "$ordinary", "StreamErased");
        worker.restart();

        assertThat(worker.take(1)).map(SourceRecord::key).containsExactly("$ordinary");
    }

    @Test
    void excludedNames_areSkipped() throws Exception {
        worker.settings.put("sierra.excluded.event.names", "Viewed");
        call("EAPPEND", "b", "Viewed");
        call("EAPPEND", "a", "E");

        assertThat(publish(1)).containsExactly("a");
    }

    @Test
    void receipts_arePublishedOnlyIfListed() throws Exception {
        String receipt = "{\"fingerprint\":null,\"result\":\"secret\",\"versions\":{\"a\":0}}";
        call("EAPPEND", "request:{1}", "RequestCompleted", "secret");
        call("EAPPEND", "key-{1}", "RequestCompleted", receipt);
        call("EAPPEND", "ticket-{1}", "RequestCompleted", "{\"result\":\"solved\"}");
        assertThat(publish(1)).containsExactly("ticket-{1}");

        worker.settings.put("sierra.event.names", "RequestCompleted");
        assertThatThrownBy(() -> publish(1))
                .hasMessageContaining("widened by a change of sierra.event.names,");
        worker.offsets.clear();
        assertThat(publish(3)).containsExactly("request:{1}", "key-{1}", "ticket-{1}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "StringConverter", "org.apache.kafka.connect.json.JsonConverter"})
    void unsetOrGarblingValueConverter_failsTheTaskUntilItIsReplaced(String converter)
            throws Exception {
        String remedy = "org.apache.kafka.connect.converters.ByteArrayConverter";
        call("EAPPEND", "a", "E");
        worker.settings.put("value.converter", converter);
        assertThatThrownBy(worker::restart).hasMessageContaining("value.converter=" + remedy);

        worker.settings.put("value.converter", remedy);
        assertThat(publish(1)).containsExactly("a");
    }

    @Test
    void stringConverter_needsATransformationOfTheValue() throws Exception {
        call("EAPPEND", "a", "E");
        worker.settings.put("value.converter", "StringConverter");
        worker.settings.put("transforms", "route");
        worker.settings.put(
                "transforms.route.type", "org.apache.kafka.connect.transforms.RegexRouter");
        assertThatThrownBy(worker::restart).hasMessageContaining("ByteArrayConverter");

        worker.settings.put("transforms", "route, toText");
        worker.settings.put("transforms.toText.type", "com.example.ToText");
        assertThat(publish(1)).containsExactly("a");
    }

    @Test
    void changedFilter_keepsThePositions() throws Exception {
        call("EAPPEND", "a-1", "E", "first");
        worker.restart();
        worker.take(1).forEach(worker::commit);
        call("EAPPEND", "a-1", "Other");
        call("EAPPEND", "c-1", "E");
        call("EAPPEND", "客户-1", "E", "second");
        worker.settings.put("sierra.stream.prefixes", "a-, 客户-");
        worker.settings.put("sierra.event.names", "E");
        worker.restart();

        assertThat(worker.take(1)).map(AbstractTaskTest::textOf).containsExactly("second");
    }

    @ParameterizedTest
    @CsvSource({"'',''", "客户-,''", "'',E", "'客户-,b-',E"})
    void deletions_reachTheirTopicWithAnyFilter(String prefixes, String names) throws Exception {
        worker.settings.put("deletions.topic", "deletions");

        worker.settings.put("sierra.stream.prefixes", prefixes);
        worker.settings.put("sierra.event.names", names);
        call("EAPPEND", "客户-1~", "E", "snapshot");
        call("EERASE", "客户-1~", "-", "+");
        call("EAPPEND", "客户-1", "E", "secret");
        call("EERASE", "客户-1", "-", "+");
        call("EAPPEND", "客户-2", "E", "old");
        call("ETRIM", "客户-2", "ALL");
        worker.restart();

        assertThat(worker.take(2))
                .map(record ->
                        record.topic()
                                + " "
                                + record.key()
                                + " "
                                + headersOf(record).get("sierra.event_name"))
                .containsExactly("deletions 客户-1 StreamErased", "deletions 客户-2 StreamTrimmed");
    }

    @Test
    void largeEvent_failsAfterTheEarlierEventsUntilTheLimitIsRaised() throws Exception {
        worker.settings.put("producer.override.max.request.size", "1000");
        call("EAPPEND", "a", "E", "before");
        call("EAPPEND", "a", "E", "x".repeat(1000));
        call("EAPPEND", "a", "E", "after");
        worker.restart();
        worker.take(1).forEach(worker::commit);

        assertThatThrownBy(() -> worker.take(1))
                .hasMessageContainingAll("version 1 of stream 'a'", "max.message.bytes");

        worker.settings.put("max.record.bytes", "2000");
        worker.restart();
        assertThat(worker.take(2))
                .map(AbstractTaskTest::textOf)
                .containsExactly("x".repeat(1000), "after");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void unacknowledgedRecords_pauseTheTask(boolean areDroppedInTransaction) throws Exception {
        for (int i = 0; i < 35; i++) {
            call("EAPPEND", "a", "E", "PAYLOAD", new byte[1_000_000]);
        }
        worker.restart();
        List<SourceRecord> inFlight = worker.take(34);
        Thread.ofPlatform().start(worker.task::commit).join();

        assertThat(worker.task.poll()).isEmpty();

        if (areDroppedInTransaction) {
            worker.task.commit();
        } else {
            inFlight.forEach(worker::commit);
        }
        assertThat(worker.take(1)).hasSize(1);
    }

    @Test
    void lostPublishedEvent_failsTheRunningAndTheRestartedTask(@TempDir Path home)
            throws Exception {
        Path snapshot = startStoreWithSnapshot(home);
        call("EAPPEND", "a", "E");
        worker.restart();
        worker.take(1).forEach(worker::commit);
        restartOn(snapshot);
        call("EAPPEND", "a", "E");

        assertThatThrownBy(() -> worker.take(1))
                .hasMessageContainingAll("DIVERGED", "DELETE /connectors/NAME/offsets");
        worker.restart();
        assertThatThrownBy(() -> worker.take(1)).hasMessageContaining("DIVERGED");
    }

    @Test
    void outageThatLosesOnlyUnpublishedEvents_isRetried(@TempDir Path home) throws Exception {
        Path snapshot = startStoreWithSnapshot(home);
        Object[] published = {"a", "E", "EVENT_ID", UUID.randomUUID(), "TIMESTAMP", 1};
        call("EAPPEND", published);
        call("EAPPEND", "a~", "Snapshot");
        worker.restart();
        worker.take(1).forEach(worker::commit);
        restartOn(snapshot);
        call("EAPPEND", published);
        call("EAPPEND", "a", "E", "next");

        assertThat(worker.take(1)).map(AbstractTaskTest::textOf).containsExactly("next");
    }

    @Test
    void startDuringAnOutage_waitsForTheStore() throws Exception {
        server.close();
        worker.restart();
        assertThat(worker.task.poll()).isEmpty();

        startEmptyStore();
        call("EAPPEND", "a", "E");
        assertThat(worker.take(1)).hasSize(1);
    }

    @Test
    void offsetsOfAnotherPartitionCount_failTheTask() {
        worker.offsets.put(
                Map.of("partition", 63),
                Map.of("next_sequence", 1, "event_hash", 1, "partition_count", 64));
        worker.restart();

        assertThatThrownBy(() -> worker.take(1)).hasMessageContaining("a store with 64 partitions");
    }

    /** Starts an empty store, and returns a copy of its files, like a snapshot of its volume. */
    private Path startStoreWithSnapshot(Path home) throws IOException {
        Path original = home.resolve("original");
        Path snapshot = home.resolve("snapshot");
        RealServer.with(STORE, original).close();
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.toList()) {
                Files.copy(file, snapshot.resolve(original.relativize(file)));
            }
        }
        restartOn(original);
        return snapshot;
    }

    private void restartOn(Path directory) throws IOException {
        server.close();
        server = RealServer.with(STORE, directory, settings -> settings.address = address);
    }

    private void startEmptyStore() throws IOException {
        server = new RealServer(settings -> settings.address = address);
    }

    /** Returns the headers as Connect's default converter writes them. */
    private static Map<String, String> headersOf(SourceRecord record) {
        SimpleHeaderConverter converter = new SimpleHeaderConverter();
        Map<String, String> headers = new HashMap<>();
        for (Header header : record.headers()) {
            byte[] value =
                    converter.fromConnectHeader(
                            record.topic(), header.key(), header.schema(), header.value());
            headers.put(header.key(), new String(value, UTF_8));
        }
        return headers;
    }
}
