package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the example commands of the documentation verbatim, in RESP2 and RESP3. */
@IntegrationTest
class ExampleCommandsTest extends AbstractServerTest<RealServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final String USER_KEY = "7e124fe8-fe28-5398-bb95-53973100148f";
    private static final String UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

    private int protocol;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eappendExample_storesThePayload(int version) throws IOException {
        speak(version);
        RespReply reply =
                run(
                        "EAPPEND user-123 UserRegistered PAYLOAD"
                                + " '{\"email\":\"a@example.com\",\"name\":\"Alice\"}'");

        assertAppended(reply, 6);
        assertThat(reply.get("partition_key").string()).isEqualTo(USER_KEY);
        assertThat(reply.get("partition_id").number()).isEqualTo(21);
        assertEvent(
                run("ESCAN user-123 - +").events().getFirst(),
                "user-123",
                "UserRegistered",
                "{\"email\":\"a@example.com\",\"name\":\"Alice\"}",
                "");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eappendThirdArgumentIsThePayload(int version) throws IOException {
        speak(version);

        assertAppended(run("EAPPEND user-123 UserCreated '{\"name\": \"Alice\"}'"), 6);
        RespReply page = run("ESCAN user-123 - +");
        assertPage(page, 1);
        assertEvent(
                page.events().getFirst(), "user-123", "UserCreated", "{\"name\": \"Alice\"}", "");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eappendExample_storesPayloadAndMetadata(int version) throws IOException {
        speak(version);

        assertAppended(
                run(
                        "EAPPEND my-stream UserCreated PAYLOAD '{\"name\":\"john\"}' METADATA"
                                + " '{\"source\":\"api\"}'"),
                6);
        assertEvent(
                run("ESCAN my-stream 0 100 COUNT 50").events().getFirst(),
                "my-stream",
                "UserCreated",
                "{\"name\":\"john\"}",
                "{\"source\":\"api\"}");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eappendExample_acceptsEventIdAndExpectedVersion(int version) throws IOException {
        speak(version);
        String command = "EAPPEND orders OrderPlaced EVENT_ID " + KEY + " EXPECTED_VERSION empty";
        assertThat(run("EGET " + KEY).isNull()).isTrue();

        RespReply first = run(command);
        assertAppended(first, 6);
        assertThat(first.get("event_id").string()).isEqualTo(KEY);
        assertThat(run(command)).as("sent again").isEqualTo(first);
        RespReply event = run("EGET " + KEY);
        assertEvent(event, "orders", "OrderPlaced", "", "");
        assertThat(event.get("event_id").string()).isEqualTo(KEY);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void emappendExample_appendsToTwoStreams(int version) throws IOException {
        speak(version);
        RespReply reply =
                run(
                        "EMAPPEND "
                                + KEY
                                + " stream1 EventA PAYLOAD '{\"data\":\"value1\"}' stream2 EventB"
                                + " PAYLOAD '{\"data\":\"value2\"}'");

        assertMap(reply, 5);
        assertThat(reply.get("partition_key").string()).isEqualTo(KEY);
        assertThat(reply.get("partition_id").number()).isEqualTo(25);
        assertThat(reply.get("first_partition_sequence").number()).isZero();
        assertThat(reply.get("last_partition_sequence").number()).isEqualTo(1);
        assertThat(reply.events()).hasSize(2);
        assertThat(reply.events().get(1).get("stream_id").string()).isEqualTo("stream2");
        RespReply page = run("EPSCAN " + KEY + " - + COUNT 100");
        assertPage(page, 2);
        assertEvent(page.events().get(0), "stream1", "EventA", "{\"data\":\"value1\"}", "");
        assertEvent(page.events().get(1), "stream2", "EventB", "{\"data\":\"value2\"}", "");
        assertThat(page.events().get(0).get("transaction_id"))
                .isEqualTo(page.events().get(1).get("transaction_id"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void streamScanExamples_work(int version) throws IOException {
        speak(version);
        for (int i = 0; i < 60; i++) {
            run("EAPPEND my-stream E " + i);
        }
        run("EAPPEND my-stream E keyed PARTITION_KEY " + KEY);

        RespReply page = run("ESCAN my-stream 0 100 COUNT 50");
        assertThat(page.events()).hasSize(50);
        assertThat(page.get("has_more").bool()).isTrue();
        assertThat(page.events().get(49).get("stream_version").number()).isEqualTo(49);
        assertPage(run("ESCAN my-stream 10 59 COUNT 50"), 50);
        RespReply keyed = run("ESCAN my-stream - + PARTITION_KEY " + KEY);
        assertPage(keyed, 1);
        assertEvent(keyed.events().getFirst(), "my-stream", "E", "keyed", "");
        assertThat(run("ESVER my-stream").number()).isEqualTo(59);
        assertPage(run("ESCAN user-123 - +"), 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void partitionCommandExamples_work(int version) throws IOException {
        speak(version);

        assertThat(run("EPSCAN 42 100 200 COUNT 50").text())
                .isEqualTo("INVALIDARG partition 42 does not exist, this cluster has 32");
        assertThat(run("EPSEQ 12").isNull()).isTrue();
        assertPage(run("EPSCAN " + KEY + " - + COUNT 100"), 0);
        assertThat(run("ESVER my-stream").isNull()).isTrue();
        run("EAPPEND s E PARTITION_KEY " + KEY);
        run("EAPPEND s E PARTITION_KEY " + KEY);
        assertThat(run("EPSEQ 25").number()).isEqualTo(1);
        assertThat(run("EPSEQ " + KEY).number()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void helloAndPingExamples_work(int version) throws IOException {
        speak(version);

        assertThat(run("PING")).isEqualTo(RespReply.parse("+PONG\r\n"));
        RespReply hello = run("HELLO 3");
        assertThat(hello.type()).isEqualTo('%');
        assertThat(hello.get("server").string()).isEqualTo("sierradb");
        assertThat(hello.get("proto").number()).isEqualTo(3);
        assertThat(hello.get("num_partitions").number()).isEqualTo(32);
    }

    private void speak(int version) throws IOException {
        protocol = version;
        client.call("HELLO", Integer.toString(version));
    }

    private RespReply run(String line) throws IOException {
        client.send(CommandLineSplitter.of(line));
        return RespReply.read(client);
    }

    private void assertAppended(RespReply reply, int entries) {
        assertMap(reply, entries);
        assertId(reply.get("event_id"));
        assertId(reply.get("partition_key"));
        assertThat(reply.get("partition_sequence").number()).isZero();
        assertThat(reply.get("stream_version").number()).isZero();
        assertThat(reply.get("timestamp").number())
                .isBetween(System.currentTimeMillis() - 60_000, System.currentTimeMillis());
    }

    private void assertEvent(
            RespReply event, String stream, String name, String payload, String metadata) {
        assertMap(event, 11);
        assertId(event.get("event_id"));
        assertId(event.get("transaction_id"));
        assertBulk(event.get("stream_id"), stream);
        assertBulk(event.get("event_name"), name);
        assertBulk(event.get("payload"), payload);
        assertBulk(event.get("metadata"), metadata);
    }

    private void assertPage(RespReply page, int count) {
        assertMap(page, 2);
        assertThat(page.get("has_more").type()).isEqualTo(protocol == 3 ? '#' : ':');
        assertThat(page.get("has_more").bool()).isFalse();
        assertThat(page.events()).hasSize(count);
    }

    private void assertMap(RespReply reply, int entries) {
        assertThat(reply.type()).as("%s", reply).isEqualTo(protocol == 3 ? '%' : '*');
        assertThat(reply.map()).hasSize(entries);
        assertThat(reply.elements().getFirst().type()).isEqualTo(protocol == 3 ? '+' : '$');
    }

    private void assertId(RespReply id) {
        assertThat(id.type()).isEqualTo(protocol == 3 ? '+' : '$');
        assertThat(id.text()).matches(UUID);
    }

    private static void assertBulk(RespReply bulk, String text) {
        assertThat(bulk.type()).isEqualTo('$');
        assertThat(bulk.text()).isEqualTo(text);
    }
}
