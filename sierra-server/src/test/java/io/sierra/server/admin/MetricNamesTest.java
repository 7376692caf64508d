package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.connection.FrontEndStatus;
import io.sierra.server.groups.Group;
import io.sierra.server.groups.GroupText;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.streams.GroupStatus;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.SomeCluster;
import io.sierra.server.testing.TestIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dashboard, alerts and manual name only metrics that a server has. */
@IntegrationTest
final class MetricNamesTest {
    private static final List<String> READERS =
            List.of(
                    "../deploy/grafana/sierradb.json",
                    "../deploy/prometheus/sierradb.rules.yml",
                    "../deploy/prometheus/sierradb.rules.test.yml",
                    "../docs/operations.md");

    private static final Pattern NAME =
            Pattern.compile("\\b(?:sierradb|jvm|process)_\\w+_\\w+|\\bsierradb_\\w+");

    @TempDir Path directory;

    @Test
    void namesThatAreAskedFor_areThere() throws Exception {
        Set<String> told = toldNames();
        for (String reader : READERS) {
            Set<String> asked = namesIn(Files.readString(Path.of(reader)));
            // Not a metric: the package, and what a counter is called in the manual.
            asked.removeIf(name -> name.startsWith("sierradb_0"));
            assertThat(told).as(reader).containsAll(asked);
            assertThat(asked).as(reader).isNotEmpty();
        }
    }

    /** Metrics of a fake cluster node and of a node with a disk. */
    private Set<String> toldNames() throws Exception {
        TestIdentity identity = TestIdentity.create(directory, "server");
        TlsContext tls =
                TlsContext.of(new TlsFiles(identity.certificate(), identity.key(), null, null));
        ServerMetrics metrics = new ServerMetrics(List.of("ping"), 1);
        metrics.loop(0).onFinished(0, 1, /* failed= */ true);
        metrics.onError("ERR x");
        FrontEndStatus frontEnd = new FrontEndStatus(metrics, 1, 0, 0, 1, tls);
        try (FakeNode member = new FakeNode();
                LocalNode real = LocalNode.open(NodeOptions.in(directory.resolve("store")))) {
            SomeCluster cluster = new SomeCluster();
            cluster.conflicts = List.of(new Conflict(1, 2, 3));
            member.join(cluster.status());
            appendTroubledGroup(real);
            Set<String> names = namesOf(member, frontEnd);
            names.addAll(namesOf(real, frontEnd));
            return names;
        }
    }

    /** Stores a group with a member that hangs in this process, and one that has timed out. */
    private static void appendTroubledGroup(Node node) {
        long startMillis = ManagementFactory.getRuntimeMXBean().getStartTime();
        Group group =
                new Group(
                        new Group.Filter(List.of(), ""),
                        /* generation= */ 0,
                        List.of(
                                new Group.Member(
                                        UUID.randomUUID(),
                                        "a",
                                        0,
                                        startMillis,
                                        new Group.Hang("a", 1),
                                        Set.of())),
                        Collections.nCopies(
                                node.partitioning().partitionCount(),
                                new Group.Share(0, /* owner= */ null)),
                        new Group.Timeout("b", 1));
        StreamId stream = Groups.streamOf("g");
        NewEvent event =
                new NewEvent(
                        stream,
                        Groups.STATE_NAMES.getFirst(),
                        /* id= */ null,
                        ExpectedVersion.empty(),
                        NewEvent.NOW,
                        GroupText.write(group),
                        /* metadata= */ new byte[0]);
        BlockingAppend.to(node, new Command.Append(stream.defaultPartitionKey(), event));
    }

    private static Set<String> namesOf(Node node, FrontEndStatus frontEnd) throws IOException {
        GroupStatus workers = new GroupStatus(StreamId.of("s"), "g", 0, 0, 0, 0, 0);
        Page page =
                new Metrics(node, () -> frontEnd, () -> List.of(workers)).page(/* accept= */ "");
        return namesIn(new String(page.body(), StandardCharsets.UTF_8));
    }

    private static Set<String> namesIn(String text) {
        return NAME.matcher(text)
                .results()
                .map(found -> found.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
