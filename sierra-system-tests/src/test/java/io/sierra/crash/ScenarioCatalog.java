package io.sierra.crash;

import io.sierra.crash.Scenario.Requirement;
import java.util.List;

/** All scenarios, in the order in which they run. */
final class ScenarioCatalog {
    static final List<Scenario> ALL =
            List.of(
                    Scenario.of(
                            "kill",
                            "SIGKILL under load, during recovery and during the first start",
                            ServerKillScenario::run),
                    Scenario.of("stop", "SIGTERM under load", ServerShutdownScenarios::terminate),
                    Scenario.of(
                            "pause",
                            "SIGSTOP and SIGCONT under load",
                            ServerShutdownScenarios::pause,
                            Requirement.LINUX),
                    Scenario.of(
                            "second-server",
                            "a second server on the same directory",
                            ServerShutdownScenarios::second),
                    Scenario.of(
                            "embedded",
                            "an embedded store that is interrupted, copied, out of memory"
                                    + " and killed",
                            EmbeddedStoreScenario::run),
                    Scenario.of(
                            "damage", "truncated files and flipped bits", CorruptionScenarios::run),
                    Scenario.of(
                            "failed-sync",
                            "fdatasync fails once",
                            DiskFaultScenario::failedSync,
                            Requirement.LINUX,
                            Requirement.GCC),
                    Scenario.of(
                            "failed-write",
                            "a write to a segment fails once",
                            DiskFaultScenario::failedWrite,
                            Requirement.LINUX,
                            Requirement.GCC),
                    Scenario.of(
                            "few-files",
                            "a small ulimit -n",
                            FileLimitScenarios::run,
                            Requirement.LINUX),
                    Scenario.of(
                            "full-tmpfs",
                            "a full disk, in memory",
                            UnwritableDiskScenarios::fullTmpfs,
                            Requirement.ROOT_AND_MOUNT),
                    Scenario.of(
                            "full-ext4",
                            "a full disk, ext4",
                            UnwritableDiskScenarios::fullExt4,
                            Requirement.LOOP_DEVICE),
                    Scenario.of(
                            "read-only",
                            "the file system turns read-only under load",
                            UnwritableDiskScenarios::readOnly,
                            Requirement.LOOP_DEVICE),
                    Scenario.of(
                            "cluster-kill",
                            "SIGKILL of one, two or all nodes of a cluster under load",
                            ClusterFaultScenarios::kill),
                    Scenario.of(
                            "cluster-leader",
                            "SIGKILL of the busiest leader; measures failover time",
                            ClusterFaultScenarios::killLeader),
                    Scenario.of(
                            "cluster-restart",
                            "rolling restart with SIGTERM; measures failover time",
                            ClusterFaultScenarios::restart),
                    Scenario.of(
                            "cluster-pause",
                            "SIGSTOP of a node for up to 20 seconds",
                            ClusterFaultScenarios::pause,
                            Requirement.LINUX),
                    Scenario.of(
                            "cluster-stale-node",
                            "a node that has missed events runs alone; READONLY must fail the"
                                    + " check",
                            StaleNodeScenario::run),
                    Scenario.of(
                            "cluster-lost-disk",
                            "a node of a cluster starts again with an empty disk",
                            ClusterFaultScenarios::wipe),
                    Scenario.of(
                            "clone",
                            "each of three disks is replaced by a clone, under load and with TLS",
                            CloneScenario::run),
                    Scenario.of(
                            "healing",
                            "a random node loses a sector every minute, under appends and feeds",
                            HealingScenario::run),
                    Scenario.of(
                            "small-volumes",
                            "well-filled volumes are replaced under load, and restored from a"
                                    + " backup",
                            VolumeRecoveryScenario::run,
                            Requirement.ROOT_AND_MOUNT),
                    Scenario.of(
                            "cluster-full-disk",
                            "one node of a cluster has a full disk for a while",
                            ClusterFaultScenarios::fillDisk,
                            Requirement.ROOT_AND_MOUNT),
                    Scenario.of(
                            "cluster-network",
                            "full and one-way network partitions between nodes",
                            ClusterFaultScenarios::cutNetwork,
                            Requirement.NETWORK_NAMESPACES),
                    Scenario.of(
                            "cluster-zones",
                            "six nodes lose each zone in turn, remove a dead node and shrink",
                            ZoneScenario::run),
                    Scenario.of(
                            "cluster-cells",
                            "nine nodes under routed clients are killed, lose a zone and move into"
                                    + " cells",
                            CellMoveScenario::run),
                    Scenario.of(
                            "trim",
                            "streams are trimmed under load, among kills, backups and restores",
                            StreamTrimScenario::standalone),
                    Scenario.of(
                            "cluster-trim",
                            "like trim, in a cluster",
                            StreamTrimScenario::inCluster),
                    Scenario.of(
                            "client",
                            "SIGKILL of nodes and of a consumer under the Java client",
                            ClientFailoverScenario::run),
                    Scenario.of(
                            "languages",
                            "the Python, TypeScript and Go clients amid lost replies, kills and a"
                                    + " restore",
                            LanguageClientsScenario::run,
                            Requirement.LANGUAGES),
                    Scenario.of(
                            "projection",
                            "like client, with a projection, a reaction and a database that"
                                    + " drops connections",
                            ClientFailoverScenario::runWithProjections,
                            Requirement.POSTGRESQL),
                    Scenario.of(
                            "application",
                            "two releases of an application, upgraded and downgraded amid kills,"
                                    + " locks, silent connections, trims, restores and rebuilds",
                            ApplicationUpgradeScenario::run,
                            Requirement.LINUX,
                            Requirement.POSTGRESQL),
                    Scenario.of(
                            "workers",
                            "SIGKILL of nodes and of workers that share streams",
                            ConsumerGroupScenario::run),
                    Scenario.of(
                            "deadlines",
                            "SIGKILL of each node in turn while unpaid orders expire",
                            DeadlineScenario::run),
                    Scenario.of(
                            "kafka",
                            "SIGKILL of a Connect worker, a Kafka broker and a leader while 100,000"
                                    + " events are published",
                            KafkaConnectScenario::exactlyOnce),
                    Scenario.of(
                            "kafka-at-least-once",
                            "like kafka, without exactly-once mode",
                            KafkaConnectScenario::atLeastOnce),
                    Scenario.of(
                            "kafka-filtered",
                            "like kafka, with TLS, a restricted user and a filter that selects 1%"
                                    + " of the events",
                            KafkaConnectScenario::filtered),
                    Scenario.of(
                            "backup",
                            "SIGKILL of a continuous backup, its S3 server and five nodes; restores"
                                    + " to random times",
                            ContinuousBackupScenario::run,
                            Requirement.SEAWEEDFS),
                    Scenario.of(
                            "mixed-recovery",
                            "three of five disks are lost in a cluster of two releases",
                            MixedRecoveryScenario::run),
                    Scenario.of(
                            "skipped-release",
                            "a rolling upgrade that skips a release is rejected",
                            SkippedReleaseScenario::run),
                    Scenario.of(
                            "upgrade",
                            "rolling upgrades and downgrades, under load and kills",
                            UpgradeScenario::run));

    private ScenarioCatalog() {}
}
