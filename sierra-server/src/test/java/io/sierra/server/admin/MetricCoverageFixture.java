package io.sierra.server.admin;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.ScrubStatus;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.cli.store.StandbyMetricsFile;
import io.sierra.server.connection.FrontEndStatus;
import io.sierra.server.groups.Group;
import io.sierra.server.groups.GroupText;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.internal.PollerStatus;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.streams.GroupStatus;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.storage.backup.internal.BackupKind;
import io.sierra.storage.backup.internal.BackupTimes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Puts nodes into the states that make them report every metric, including conditional metrics. */
public final class MetricCoverageFixture {
    private MetricCoverageFixture() {}

    /** Returns the metrics file of a standby. */
    public static String ofStandby(Path directory) throws IOException {
        Path file = directory.resolve("standby.prom");
        new StandbyMetricsFile(file, directory).createIfMissing();
        return Files.readString(file);
    }

    /** Scrapes a fake cluster node and a real standalone node, and concatenates the results. */
    public static String scrape(Path directory) throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "server");
        TlsContext tls =
                TlsContext.of(new TlsFiles(identity.certificate(), identity.key(), null, null));
        ServerMetrics metrics = new ServerMetrics(List.of("ping"), 1, new StateBudget(1 << 20));
        metrics.loop(0).onFinished(0, 1, /* failed= */ true);
        metrics.onError("ERR x");
        PollerStatus.Origin origin = new PollerStatus.Origin(1, "", "default");
        metrics.pollers()
                .named()
                .update(
                        new PollerStatus(
                                "p",
                                /* group= */ null,
                                origin,
                                new long[1],
                                0,
                                0,
                                /* isPolling= */ true,
                                0));
        FrontEndStatus frontEnd = new FrontEndStatus(metrics, 1, 0, 0, 1, tls);
        try (FakeNode member = new FakeNode();
                LocalNode real = LocalNode.open(NodeOptions.in(directory.resolve("store")))) {
            ClusterStatusFixture cluster = new ClusterStatusFixture();
            cluster.conflicts = List.of(new Conflict(1, 2, 3));
            member.join(cluster.status());
            member.reportScrub(new ScrubStatus("waiting", 0, 0, 1, 1_000, 0, ""));
            appendTroubledGroup(real);
            BackupTimes backups = new BackupTimes(directory.resolve("store"));
            backups.record(BackupKind.DIR, Instant.now());
            backups.retire(BackupKind.ADDRESS, Instant.now());
            return pageOf(member, frontEnd) + pageOf(real, frontEnd);
        }
    }

    /** Stores a consumer group with a stalled member on this node and a past member timeout. */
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

    private static String pageOf(Node node, FrontEndStatus frontEnd) throws IOException {
        GroupStatus workers = new GroupStatus(StreamId.of("s"), "g", 0, 0, 0, 0, 0);
        AdminResponse page =
                new MetricsEndpoint(node, () -> frontEnd, () -> List.of(workers))
                        .page(/* accept= */ "");
        return new String(page.body(), StandardCharsets.UTF_8);
    }
}
