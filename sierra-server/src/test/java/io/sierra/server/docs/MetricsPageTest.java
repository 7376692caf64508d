package io.sierra.server.docs;

import static io.sierra.server.docs.ReferencePageBuilder.code;
import static io.sierra.server.docs.ReferencePageBuilder.markUp;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.admin.MetricCoverageFixture;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates the metrics reference from a scrape and from the alert rules. */
@IntegrationTest
final class MetricsPageTest {
    private static final String PREFIX = "sierradb_";
    private static final Pattern FAMILY =
            Pattern.compile("# HELP (sierradb_\\w+) (.*)\n# TYPE \\1 (\\w+)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");
    private static final Pattern ALERT =
            Pattern.compile("- alert: (\\w+)\\s+([\\s\\S]*?)\\s+labels:");
    private static final Pattern DECLARATION =
            Pattern.compile("\\b(?:out\\.\\w+\\(|PREFIX \\+)\\s*\"(\\w+)\"");

    /** A page section for the metrics whose unprefixed names start with the regex {@code names}. */
    private record Section(String title, String names, String notes) {}

    private static final List<Section> SECTIONS =
            List.of(
                    new Section(
                            "Commands, throughput and latency",
                            "command|error_|events_|appends_|reads_|read_cache_",
                            """
                            Every node counts the events of the whole cluster, so aggregate `sierradb_events_total` with `max`, not `sum`.
                            That counter never decreases. After startup, it is absent until the node knows the end of every partition, which an offline partition prevents.

                            The `_count` series of `sierradb_command_duration_seconds` counts the calls of each command.
                            If `sierradb_appends_queued` or `sierradb_reads_queued` stays above 0, the server is overloaded.

                            The `cause` of `sierradb_appends_backpressure_total` names the backlog: appends that await the bucket's thread (`writer_queue`) or a partition's leader (`router_queue`), entries that await a quorum (`uncommitted`), indexes that await the disk (`indexing`), or tombstones that await compaction (`tombstones`).
                            """),
                    new Section(
                            "Connections and TLS",
                            "connections|received_|sent_|client_|state_memory_|tls_",
                            ""),
                    new Section(
                            "Storage and disk space",
                            "partitions|bucket_|segments|written_|sync_|disk_|compression_|mapped_|index_",
                            """
                            Appends wait for syncs, so a slow disk shows first in `sierradb_sync_duration_seconds`.
                            A partition in the state `failed` is offline. See [Corruption](../operate/corruption.md).
                            """),
                    new Section(
                            "Backups and corruption",
                            "last_backup_|backup_|scrub_|heal",
                            """
                            Only the node that was backed up knows the time of the backup, so aggregate these times with `max`.
                            Any scrub finding means [corruption](../operate/corruption.md).
                            """),
                    new Section(
                            "After a restore",
                            "restore_|sealed",
                            """
                            [ERESTORE](commands/erestore.md) shows and ends these states.
                            """),
                    new Section(
                            "Standby",
                            "standby_",
                            """
                            No server reports these metrics. `restore --prepare --metrics-file` writes them for the node exporter. See [Disaster recovery](../operate/disaster-recovery.md).
                            """),
                    new Section(
                            "Erasure, retention and cold storage",
                            "eras|retention_|archive_",
                            """
                            A node counts only the erasures and trims that it has learned of.
                            If they are blocked, or the oldest is much older than `sierradb_erase_delay_seconds`, run `EERASED` to see the reason.
                            See [GDPR](../operate/gdpr.md), [Retention](../operate/retention.md) and [Cold storage](../operate/cold-storage.md).
                            """),
                    new Section(
                            "Deadlines",
                            "deadlines_",
                            """
                            Each node reports the partitions that it leads, so aggregate the counts with `sum`.
                            A deadline that stays overdue means a full disk, a clock in doubt, or `deadlines.enabled = false`. See [ELATER](commands/elater.md).
                            """),
                    new Section(
                            "Subscriptions and consumer groups",
                            "subscriptions|polls_|poller_|pushed_|group_",
                            """
                            The `member` label is the consumer name of an `EFEED` member. For a subscriber, the label is the name from `CLIENT SETNAME`, or else the client's address.
                            Parked and delayed streams share one [limit](limits.md#consumer-groups).
                            The poller metrics cover up to 1,000 [named `EFEED` consumers](../develop/feed.md#monitoring) that poll this node.
                            """),
                    new Section(
                            "Redis Streams consumer groups",
                            "workers_",
                            """
                            Every replica of a stream reports these metrics for the first 1,000 streams that have groups, and keeps those groups in memory to do so.
                            A node also reports every group that its own clients use. You can redeliver parked entries in the [console](../operate/console.md).
                            """),
                    new Section(
                            "Cluster and replication",
                            "cluster_",
                            """
                            Only the nodes of a cluster report these metrics, and each node reports its own view.
                            A clock difference of more than one second in either direction means that events get wrong timestamps.
                            A conflict means that a disk was rolled back to an old copy, or that only some nodes accepted a loss. See [Data loss](../operate/data-loss.md).
                            """),
                    new Section(
                            "Version and JVM",
                            "build_",
                            """
                            The server also exports the standard `jvm_*` and `process_*` metrics of the Prometheus Java client.
                            They cover memory, garbage collection, threads, CPU time and file descriptors.
                            """));

    @TempDir Path directory;

    @Test
    void committedPage_matchesGeneratedText() throws Exception {
        String scrape = MetricCoverageFixture.scrape(directory);
        List<MatchResult> alerts =
                ALERT.matcher(Files.readString(Path.of("../deploy/prometheus/sierradb.rules.yml")))
                        .results()
                        .toList();
        Map<String, MatchResult> families = new TreeMap<>();
        FAMILY.matcher(scrape).results().forEach(family -> families.put(family.group(1), family));
        assertThat(
                        families.keySet().stream()
                                .map(name -> name.replaceAll("^" + PREFIX + "|_(total|info)$", "")))
                .as("MetricCoverageFixture must make the server report every metric")
                .containsExactlyInAnyOrderElementsOf(declaredNames());
        String standby = MetricCoverageFixture.ofStandby(directory);
        FAMILY.matcher(standby).results().forEach(family -> families.put(family.group(1), family));

        ReferencePageBuilder page = new ReferencePageBuilder("Metrics reference");
        page.add(
                """
                The server exports these metrics at `/metrics` on its admin port, in the Prometheus or OpenMetrics text format:

                ```sh
                curl http://127.0.0.1:19090/metrics
                ```

                The Alerts column names the [Prometheus alert rules](../../deploy/prometheus/sierradb.rules.yml) that use each metric.
                See [Monitoring](../operate/monitoring.md) to set up scraping, alerts and the Grafana dashboard.

                `CONFIG RESETSTAT` resets the command and error counters to 0. Prometheus treats the reset like a restart.
                """);
        for (Section section : SECTIONS) {
            List<List<String>> rows = new ArrayList<>();
            for (MatchResult family : List.copyOf(families.values())) {
                String name = family.group(1);
                if (name.matches(PREFIX + "(" + section.names() + ").*")) {
                    families.remove(name);
                    rows.add(
                            List.of(
                                    code(name),
                                    family.group(3),
                                    labelsOf(name, scrape + standby),
                                    markUp(family.group(2)),
                                    alertsOf(name, alerts)));
                }
            }
            page.add("## " + section.title());
            page.table(List.of("Metric", "Type", "Labels", "Description", "Alerts"), rows);
            page.add(section.notes());
        }
        assertThat(families.keySet()).as("metrics that belong to no section").isEmpty();
        page.assertCurrent("metrics.md", "the help texts of the metrics and from the alert rules");
    }

    private static String labelsOf(String name, String scrape) {
        return scrape.lines()
                .filter(line -> line.startsWith(name + "{") || line.startsWith(name + "_count{"))
                .flatMap(line -> LABEL.matcher(line).results())
                .map(label -> code(label.group(1)))
                .distinct()
                .collect(joining(", "));
    }

    private static String alertsOf(String name, List<MatchResult> alerts) {
        Pattern use = Pattern.compile("\\b" + name + "(_bucket|_count|_sum)?\\b");
        return alerts.stream()
                .filter(alert -> use.matcher(alert.group(2)).find())
                .map(alert -> alert.group(1))
                .distinct()
                .collect(joining(", "));
    }

    /** Finds the metric names in the source code, including those that a scrape may omit. */
    private static List<String> declaredNames() throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("src/main/java/io/sierra/server/admin"))) {
            for (Path file :
                    files.filter(file -> file.toString().endsWith("Metrics.java")).toList()) {
                DECLARATION
                        .matcher(Files.readString(file))
                        .results()
                        .forEach(found -> names.add(found.group(1)));
            }
        }
        return names;
    }
}
