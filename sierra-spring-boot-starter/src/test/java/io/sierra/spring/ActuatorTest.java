package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.accounts.AccountsApplication;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.sierra.client.Decider;
import io.sierra.client.EventTypes;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.TestDatabases;
import io.sierra.client.test.TestStore;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.spring.ShopEvent.Placed;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.annotation.DirtiesContext;

/** Tests the Actuator endpoints, metrics and traces of the example, on virtual threads. */
@SpringBootTest(
        classes = {
            AccountsApplication.class,
            ActuatorTest.TestBeans.class,
            ActuatorTest.MinimumAmountProjection.class
        },
        webEnvironment = WebEnvironment.RANDOM_PORT,
        properties = {
            "server.address=127.0.0.1",
            "spring.threads.virtual.enabled=true",
            "sierra.processors.retries=0",
            "management.endpoints.web.exposure.include=health,prometheus,sierra",
            "management.endpoint.health.show-details=always",
            "management.tracing.sampling.probability=1",
            "management.opentelemetry.tracing.export.schedule-delay=50ms"
        })
@DirtiesContext
@SystemTest
class ActuatorTest {
    private static final Duration TIMEOUT = AbstractStarterTest.TIMEOUT;
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";

    @AutoClose private final HttpClient http = HttpClient.newHttpClient();
    @LocalServerPort int port;
    @Autowired SierraClient client;
    @Autowired TypedEvents<ShopEvent> shop;
    @Autowired JdbcClient jdbc;
    @Autowired Processors processors;
    @Autowired MinimumAmountProjection picky;
    @Autowired InMemorySpanExporter spans;

    static class TestBeans {
        @Bean
        SierraClient store() {
            return TestStore.open();
        }

        @Bean
        InMemorySpanExporter spans() {
            return InMemorySpanExporter.create();
        }
    }

    static class MinimumAmountProjection {
        final List<Integer> handled = new CopyOnWriteArrayList<>();
        volatile int least = 10;

        MinimumAmountProjection(DataSource database) {
            var _ = TestDatabases.emptyTable(database);
        }

        @Projection(name = "picky", tables = "no_rows", streams = "order-")
        void on(Placed placed) {
            if (placed.cents() < least) {
                throw new IllegalStateException("too little");
            }
            handled.add(placed.cents());
        }
    }

    private HttpResponse<String> send(String method, String path, String body)
            throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .header("Content-Type", "application/json")
                        .header("traceparent", "00-" + TRACE + "-b7ad6b7169203331-01")
                        .header("tracestate", "vendor=abc")
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private String get(String path) throws IOException, InterruptedException {
        return send("GET", path, "").body();
    }

    @Test
    void endpoint_listsSkipsAndRetriesParkedEvents() throws Exception {
        shop.append(
                "order-客户",
                ExpectedVersion.empty(),
                List.of(new Placed("c", 1), new Placed("c", 2)));
        assertThat(processors.awaitPast("picky", "order-客户", TIMEOUT)).isFalse();
        await().atMost(TIMEOUT).until(() -> processors.parked("picky").list().size() == 2);
        assertThat(get("/actuator/sierra"))
                .contains("\"parkedCount\":2", "\"stream\":\"order-客户\"", "too little");
        assertThat(send("POST", "/actuator/sierra/picky", "{\"stream\":\"other\"}").statusCode())
                .isEqualTo(400);
        assertThat(
                        send("POST", "/actuator/sierra/nobody", "{\"stream\":\"order-客户\"}")
                                .statusCode())
                .isEqualTo(400);

        assertThat(
                        send(
                                        "POST",
                                        "/actuator/sierra/picky",
                                        "{\"stream\":\"order-客户\",\"skipFirst\":true}")
                                .statusCode())
                .isEqualTo(204);
        await().atMost(TIMEOUT)
                .until(() -> processors.parked("picky").list().getFirst().reason() != null);
        picky.least = 0;
        send("POST", "/actuator/sierra/picky", "{\"stream\":\"order-客户\"}");
        await().atMost(TIMEOUT).until(() -> processors.parked("picky").list().isEmpty());
        assertThat(picky.handled).containsExactly(2);
    }

    @Test
    void handlerThatCannotStoreSnapshots_showsInHealthAndMetrics() throws Exception {
        Decider<String, Object, ShopEvent> rules =
                Decider.of("", (_, _) -> List.of(new Placed("c", 10)), (_, event) -> event);
        shop.handler(rules).snapshots(1, Object.class, 1).handle("cart-1", "place");

        await().atMost(TIMEOUT).until(() -> !client.snapshotFailures().isEmpty());
        assertThat(get("/actuator/health/sierra")).contains("snapshotFailures", "cart-1");
        assertThat(get("/actuator/prometheus")).containsPattern("sierra_snapshots_failing\\S* 1");
    }

    @Test
    void endpoint_rebuildsAProjection_onlyIfConfirmed() throws Exception {
        send("PUT", "/accounts/r/deposits/1", "{\"cents\":7}");
        assertThat(processors.awaitPast("balances", "account-r", TIMEOUT)).isTrue();
        jdbc.sql("UPDATE balance SET cents = 0").update();
        String confirm = "{\"confirm\":true}";
        for (String path : List.of("picky/rebuild", "nobody/rebuild", "balances/other")) {
            assertThat(send("POST", "/actuator/sierra/" + path, confirm).statusCode())
                    .isEqualTo(400);
        }
        String rebuild = "/actuator/sierra/balances/rebuild";
        assertThat(send("POST", rebuild, "{}").statusCode()).isEqualTo(400);

        assertThat(send("POST", rebuild, confirm).statusCode()).isEqualTo(204);
        await().atMost(TIMEOUT).until(() -> processors.hasCaughtUp("balances"));
        assertThat(get("/accounts/r")).isEqualTo("{\"cents\":7}");
    }

    @Test
    void health_isDownWhileProcessorsAreStopped() throws Exception {
        processors.stop();
        assertThat(get("/actuator/health/sierra")).contains("\"status\":\"DOWN\"", "ENDED");
        processors.start();
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(get("/actuator/health/sierra"))
                                .contains("\"status\":\"UP\"", "balances", "RUNNING"));
    }

    @Test
    void dashboard_usesOnlyExportedMetrics() throws Exception {
        send("PUT", "/accounts/m/deposits/1", "{\"cents\":1}");
        assertThat(processors.awaitPast("balances", "account-m", TIMEOUT)).isTrue();
        String dashboard = Files.readString(Path.of("../deploy/grafana/applications.json"));
        List<String> names =
                Pattern.compile("sierra_\\w+")
                        .matcher(dashboard)
                        .results()
                        .map(MatchResult::group)
                        .distinct()
                        .toList();
        String metrics = get("/actuator/prometheus");
        assertThat(names)
                .hasSizeGreaterThan(5)
                .allSatisfy(name ->
                        assertThat(metrics)
                                .containsPattern(name + "\\{.*processor=\"balances-1\""));
    }

    @Test
    void handlerSpans_startNewTraces_linkedToRequest() throws Exception {
        send("PUT", "/accounts/t/deposits/1", "{\"cents\":10000}");
        await().atMost(TIMEOUT).until(() -> !linkedToTheRequest("bonus").isEmpty());
        SpanData reaction = linkedToTheRequest("bonus").getLast();
        assertThat(reaction.getTraceId()).isNotEqualTo(TRACE);
        assertThat(reaction.getParentSpanContext().isValid()).isFalse();
        assertThat(reaction.getLinks().getFirst().getSpanContext().getTraceState().get("vendor"))
                .isEqualTo("abc");
        assertThat(attributesOf(reaction))
                .containsEntry("messaging.system", "sierradb")
                .containsEntry("messaging.operation.name", "process")
                .containsEntry("messaging.operation.type", "process")
                .containsEntry("messaging.consumer.group.name", "bonus")
                .containsKey("messaging.message.id");
        assertThat(processors.awaitPast("bonus", "account-t", TIMEOUT)).isTrue();
        List<String> parents =
                client.store(EventTypes.raw()).read("account-t").stream()
                        .map(Recorded::metadata)
                        .map(metadata -> metadata.entries().getOrDefault("traceparent", ""))
                        .toList();
        assertThat(parents)
                .hasSize(2)
                .first()
                .asString()
                .matches("00-" + TRACE + "-[0-9a-f]{16}-01");
        await().atMost(TIMEOUT)
                .until(() ->
                        linkedToTheRequest("bonus").stream()
                                .anyMatch(span -> parents.getLast().contains(span.getSpanId())));
    }

    private static Map<String, Object> attributesOf(SpanData span) {
        Map<String, Object> attributes = new HashMap<>();
        span.getAttributes().forEach((key, value) -> attributes.put(key.getKey(), value));
        return attributes;
    }

    private List<SpanData> linkedToTheRequest(String name) {
        return spans.getFinishedSpanItems().stream()
                .filter(span -> span.getName().equals(name))
                .filter(span ->
                        span.getLinks().stream()
                                .anyMatch(link -> link.getSpanContext().getTraceId().equals(TRACE)))
                .toList();
    }
}
