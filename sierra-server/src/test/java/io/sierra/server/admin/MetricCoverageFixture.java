package io.sierra.server.admin;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.connection.ClientListenerStatus;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.tools.store.StandbyRestoreMetricsFile;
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
        new StandbyRestoreMetricsFile(file, directory).createIfMissing();
        return Files.readString(file);
    }

    /** Scrapes a fake cluster node and a real standalone node, and concatenates the results. */
    public static String scrape(Path directory) throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "server");
        TlsContext tls =
                TlsContext.of(new TlsFiles(identity.certificate(), identity.key(), null, null));
        ServerMetrics metrics =
                new ServerMetrics(
                        List.of("ping"),
                        1,
                        new StateMemoryBudget(1 << 20),
                        /* subscriptions= */ () -> 0);
        metrics.eventLoopMetrics(0).onCommandFinished(0, 1, /* failed= */ true);
        metrics.onError("ERR x");
        FeedConsumerStatus.Origin origin = new FeedConsumerStatus.Origin(1, "", "default");
        FeedConsumerRegistry pollers = new FeedConsumerRegistry(metrics.stateBudget());
        pollers.namedConsumers()
                .update(
                        new FeedConsumerStatus(
                                "p",
                                /* group= */ null,
                                origin,
                                new long[1],
                                0,
                                0,
                                /* isPolling= */ true,
                                0));
        ClientListenerStatus frontEnd = new ClientListenerStatus(metrics, pollers, 1, 0, 0, 1, tls);
        try (FakeNode member = new FakeNode();
                LocalNode real = LocalNode.open(NodeOptions.in(directory.resolve("store")))) {
            ClusterStatusFixture cluster = new ClusterStatusFixture();
            cluster.conflicts = List.of(new Conflict(1, 2, 3));
            member.join(cluster.status());
            member.reportScrub(new ScrubStatus("waiting", 0, 0, 1, 1_000, 0, ""));
            appendTroubledGroup(real);
            BackupTimestampFiles backups = new BackupTimestampFiles(directory.resolve("store"));
            backups.recordSuccess(BackupKind.DIR, Instant.now());
            backups.markRetired(BackupKind.ADDRESS, Instant.now());
            return pageOf(member, frontEnd) + pageOf(real, frontEnd);
        }
    }

    /** Stores a consumer group with a stalled member on this node and a past member timeout. */
    private static void appendTroubledGroup(Node node) {
        long startMillis = ManagementFactory.getRuntimeMXBean().getStartTime();
        ConsumerGroup group =
                new ConsumerGroup(
                        GroupFilter.ALL,
                        /* generation= */ 0,
                        List.of(
                                new MemberState(
                                        UUID.randomUUID(),
                                        "a",
                                        0,
                                        startMillis,
                                        new MemberStall("a", 1),
                                        Set.of())),
                        Collections.nCopies(
                                node.partitioning().partitionCount(),
                                new GroupPartitionState(0, /* owner= */ null)),
                        new MemberTimeout("b", 1),
                        /* maxDeliveries= */ 0);
        StreamId stream = GroupManager.stateStreamOf("g");
        NewEvent event =
                new NewEvent(
                        stream,
                        GroupManager.STATE_NAMES.getFirst(),
                        /* id= */ null,
                        ExpectedVersion.empty(),
                        NewEvent.NOW,
                        GroupStateCodec.write(group),
                        /* metadata= */ new byte[0]);
        BlockingAppend.append(node, new Command.Append(stream.defaultPartitionKey(), event));
    }

    private static String pageOf(Node node, ClientListenerStatus frontEnd) throws IOException {
        GroupStatus workers = new GroupStatus(StreamId.of("s"), "g", 0, 0, 0, 0, 0);
        AdminResponse page =
                new MetricsEndpoint(node, () -> frontEnd, () -> List.of(workers))
                        .page(/* accept= */ "");
        return new String(page.body(), StandardCharsets.UTF_8);
    }
}
