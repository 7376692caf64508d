package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InfoReplyBuilderTest {
    private final FakeNode node = new FakeNode();
    private final ServerMetrics metrics =
            new ServerMetrics(
                    List.of("ping", "eappend"),
                    2,
                    new StateMemoryBudget(/* memoryBytes= */ 0),
                    /* subscriptions= */ () -> 0);
    private final InfoReplyBuilder report =
            new InfoReplyBuilder(
                    ServerFacts.create(() -> 9090, /* requiresTls= */ false, 100, "nio"),
                    metrics,
                    node);

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void defaultSections_haveTheFieldsThatToolsExpect() {
        assertThat(report.build(List.of()))
                .startsWith("# Server\r\nredis_version:7.2.4\r\n")
                .contains("\r\n\r\n# Clients\r\nconnected_clients:0\r\nmaxclients:100\r\n")
                .contains("tcp_port:9090\r\n", "redis_mode:standalone\r\n")
                .containsPattern("run_id:[0-9a-f]{40}\r\n")
                .contains("\r\nloading:0\r\n", "\r\nsync_policy:always\r\n")
                .contains("\r\nrole:master\r\n", "\r\ncluster_enabled:0\r\n")
                .contains("\r\nbucket_3:state=writable,segments=1,")
                .doesNotContain("# Commandstats", "# Partitions");
    }

    /** redis-cli --stat uses the first occurrence of each field name in the text. */
    @Test
    void fieldNamesThatRedisCliSearchesFor_doNotOccurEarlierInTheText() {
        String text = report.build(List.of());

        for (String name :
                List.of(
                        "used_memory",
                        "connected_clients",
                        "blocked_clients",
                        "total_commands_processed",
                        "total_connections_received",
                        "loading")) {
            assertThat(text.substring(text.indexOf(name))).startsWith(name + ":");
            assertThat(text.charAt(text.indexOf(name) - 1)).isEqualTo('\n');
        }
    }

    @Test
    void sectionNames_areCaseInsensitive() {
        assertThat(report.build(List.of("CLUSTER", "nosuch")))
                .isEqualTo("# Cluster\r\ncluster_enabled:0\r\n");
        assertThat(report.build(List.of("nosuch"))).isEmpty();
        assertThat(report.build(List.of("all"))).contains("# Partitions\r\npartition_0:events=0");
    }

    @Test
    void commandStats_sumAllEventLoops() {
        metrics.eventLoopMetrics(0).onCommandFinished(0, 1_000, false);
        metrics.eventLoopMetrics(1).onCommandFinished(0, 3_000, true);
        metrics.eventLoopMetrics(1).onCommandRejected(0);

        assertThat(report.build(List.of("commandstats")).lines())
                .containsExactly(
                        "# Commandstats",
                        "cmdstat_ping:calls=2,usec=4,usec_per_call=2.00,"
                                + "rejected_calls=1,failed_calls=1");
        assertThat(report.build(List.of("latencystats")))
                .contains("latency_percentiles_usec_ping:p50=1.0");
    }

    @Test
    void text_errorStats_countByCode() {
        metrics.onError("WRONGVER current stream version is 1");
        metrics.onError("WRONGVER current stream version is 2");
        metrics.onError("TIMEOUT");

        assertThat(report.build(List.of("errorstats")).lines())
                .containsExactly(
                        "# Errorstats", "errorstat_TIMEOUT:count=1", "errorstat_WRONGVER:count=2");
    }

    @Test
    void tryConnect_atTheLimit_rejectsAndCountsTheConnection() {
        assertThat(metrics.tryAdmitConnection(1)).isTrue();
        assertThat(metrics.tryAdmitConnection(1)).isFalse();
        metrics.onDisconnected();
        assertThat(metrics.tryAdmitConnection(1)).isTrue();

        assertThat(report.build(List.of("stats")))
                .contains("total_connections_received:3\r\n", "rejected_connections:1\r\n");
    }

    @Test
    void lastHour_reportsTheTrafficPerSamplingInterval() {
        report.onTick();
        metrics.eventLoopMetrics(0).onCommandFinished(1, 100, 2_000_000);
        metrics.eventLoopMetrics(1).onCommandFinished(0, 100, 50_000_000);
        report.onTick();

        assertThat(report.build(List.of("lasthour")))
                .contains("lasthour_seconds_per_value:10\r\n")
                .contains("lasthour_commands_per_second:0,20\r\n")
                .containsPattern("lasthour_append_p99_usec:0,20\\d\\d\r\n")
                .contains("lasthour_read_p99_usec:0,0\r\n");
    }
}
