package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.ClusterInfoSection;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.testing.LoadAwareDeadline;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Replaces and restores well-filled volumes. The three nodes of one cluster store the same history
 * plainly, compressed, and with cold storage, so that the history is written only once.
 *
 * <p>A fifth of a volume must exceed the server's reserve. To keep the history short, ballast files
 * fill each volume up to 80%, and stay when a store is deleted. The plain history fits only on the
 * first volume.
 */
final class VolumeRecoveryScenario implements AutoCloseable {
    private static final StoreLayout LAYOUT =
            new StoreLayout(4 << 20, /* buckets= */ 1, /* partitions= */ 4);
    private static final int PLAIN = 0;
    private static final int COMPRESSED = 1;
    private static final int COLD = 2;

    private static final int VOLUME_MEGABYTES = 220;
    private static final int FREE_MEGABYTES = VOLUME_MEGABYTES / 5;
    private static final int HISTORY_MEGABYTES = ScenarioScale.choose(56, 96);
    private static final int TIMEOUT_SECONDS = 120;

    /** Compressing the history takes minutes while other tests share the processors. */
    private static final int HISTORY_TIMEOUT_SECONDS = 360;

    private static final int BATCH_EVENTS = 32;
    private static final int LOAD_PAUSE_MILLIS = ScenarioScale.choose(500, 100);

    private final ScenarioContext run;
    private final List<Machine> machines = new ArrayList<>();
    private final Set<UUID> acknowledged = new HashSet<>();

    private record Machine(
            ClusterNode node, MountedFileSystem volume, Map<String, String> settings) {
        long usedMegabytes() {
            File point = volume.point().toFile();
            return (point.getTotalSpace() - point.getUsableSpace()) >> 20;
        }

        Path ballast() {
            return volume.point().resolve("ballast");
        }

        void addBallast(long megabytes) throws IOException {
            byte[] megabyte = new byte[1 << 20];
            for (long i = 0; i < megabytes; i++) {
                Files.write(
                        ballast(), megabyte, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        }
    }

    private VolumeRecoveryScenario(ScenarioContext run) {
        this.run = run;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        run.setCodec(SegmentCodec.NONE); // each node has its own codec
        try (VolumeRecoveryScenario scenario = new VolumeRecoveryScenario(run)) {
            scenario.start();
            scenario.fill();
            for (Machine machine : scenario.machines) {
                scenario.replaceUnderLoad(machine);
            }
            scenario.restoreAll(scenario.compareReplicas());
        }
    }

    private void start() throws IOException, InterruptedException {
        Path cold = run.newDirectory("cold");
        Files.createFile(cold.resolve(ColdStorageRoot.MARKER));
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, 3);
        for (int index = 0; index < places.size(); index++) {
            Map<String, String> settings = new HashMap<>(LAYOUT.settings());
            if (index == COMPRESSED) {
                settings.put("SIERRA_SEGMENT_CODEC", "zstd");
            } else if (index == COLD) {
                settings.put("SIERRA_ARCHIVE_DIRECTORY", cold.toString());
                settings.put("SIERRA_ARCHIVE_GRACE_SECONDS", "1");
            }
            Map<String, String> inCluster = ClusterUnderTest.settingsOf(places);
            inCluster.putAll(settings);
            // The other two nodes must free space while they copy the logs.
            inCluster.put("SIERRA_CLUSTER_CLONE", Boolean.toString(index == PLAIN));
            MountedFileSystem volume =
                    MountedFileSystem.tmpfs(places.get(index).data(), VOLUME_MEGABYTES);
            NodeLocation place = places.get(index).withData(volume.point().resolve("data"));
            machines.add(
                    new Machine(new ClusterNode(run, index, place, inCluster), volume, settings));
            machines.getLast().node.launch();
        }
        requireWithin(TIMEOUT_SECONDS, this::isSettled, () -> "the cluster has not formed");
    }

    private void fill() throws IOException, InterruptedException {
        Machine plain = machines.get(PLAIN);
        try (FailoverClient client = clientOf(plain)) {
            while (plain.usedMegabytes() < HISTORY_MEGABYTES) {
                append(client, BATCH_EVENTS, /* isLarge= */ true);
            }
        }
        requireWithin(TIMEOUT_SECONDS, this::isSettled, () -> "a replica lags");
        Machine cold = machines.get(COLD);
        fillUp(cold); // makes space short
        Machine compressed = machines.get(COMPRESSED);
        requireWithin(
                HISTORY_TIMEOUT_SECONDS,
                () -> info(compressed).contains("compression_pending_segments:0"),
                () -> "the history is not compressed");
        requireWithin(
                TIMEOUT_SECONDS,
                () -> cold.usedMegabytes() < VOLUME_MEGABYTES * 7 / 10,
                () -> "no segments have moved to cold storage");
        for (Machine machine : machines) {
            fillUp(machine);
        }
        requireTooSmallForPlainHistory(compressed);
        requireTooSmallForPlainHistory(cold);
    }

    private void requireTooSmallForPlainHistory(Machine machine) throws IOException {
        long takenBytes = Files.size(machine.ballast()) + BulkWritePolicy.RESERVED_BYTES;
        long usableMegabytes = VOLUME_MEGABYTES - (takenBytes >> 20);
        run.log("%s can store %d MB", machine.node, usableMegabytes);
        require(usableMegabytes < HISTORY_MEGABYTES, "the plain history fits on %s", machine.node);
    }

    private static void fillUp(Machine machine) throws IOException {
        machine.addBallast(VOLUME_MEGABYTES - FREE_MEGABYTES - machine.usedMegabytes());
    }

    private void replaceUnderLoad(Machine machine) throws IOException, InterruptedException {
        machine.node.kill();
        DirectoryTreeUtils.delete(machine.node.data());
        machine.node.launch();
        LoadAwareDeadline deadline = new LoadAwareDeadline(HISTORY_TIMEOUT_SECONDS);
        try (FailoverClient client =
                clientOf(machines.get((machine.node.index() + 1) % machines.size()))) {
            do {
                require(
                        !deadline.isExpired(),
                        "%s has not caught up: %s",
                        machine.node,
                        info(machine));
                append(client, /* count= */ 4, /* isLarge= */ false);
                // The pauses grow, so that the load does not fill the volumes of a slow machine.
                TimeUnit.MILLISECONDS.sleep(LOAD_PAUSE_MILLIS + deadline.waitedMillis() / 100);
            } while (!isSettled());
        }
        String rejection = machine.node.server().logLine("appends are rejected");
        require(rejection == null, "the copy has filled the disk: %s", rejection);
        run.log(
                "%s has caught up in %d ms, and uses %d MB",
                machine.node, deadline.waitedMillis(), machine.usedMegabytes());
        run.count("lost disks", 1);
    }

    /** Returns the events, after checking that every node has exactly the acknowledged ones. */
    private List<StoredEvent> compareReplicas() throws InterruptedException, IOException {
        List<StoredEvent> events = eventsOf(machines.get(PLAIN));
        Set<UUID> ids = events.stream().map(StoredEvent::id).collect(Collectors.toSet());
        require(
                ids.equals(acknowledged) && events.size() == ids.size(),
                "the %d stored events are not the %d acknowledged events",
                events.size(),
                acknowledged.size());
        for (Machine other : machines.subList(PLAIN + 1, machines.size())) {
            require(eventsOf(other).equals(events), "%s has other events", other.node);
        }
        return events;
    }

    private void restoreAll(List<StoredEvent> events) throws IOException, InterruptedException {
        String backup = run.newDirectory("backup").toString();
        ClusterNode source = machines.get(PLAIN).node;
        source.tool("backup", backup, "--address", NodeLocation.text(source.address()));
        for (Machine machine : machines) {
            machine.node.kill();
            DirectoryTreeUtils.delete(machine.node.data());
        }
        for (Machine machine : machines) {
            List<String> command = new ArrayList<>(ScenarioServerLauncher.program(run.home()));
            command.addAll(List.of("restore", backup, "--dir", machine.node.data().toString()));
            ProcessBuilder restore = new ProcessBuilder(command);
            Map<String, String> settings = new HashMap<>(machine.settings);
            settings.keySet().removeAll(LAYOUT.settings().keySet()); // the backup has the layout
            restore.environment().putAll(settings);
            ShellCommandRunner.run(restore);
            machine.node.startStandalone(settings);
            require(
                    eventsOf(machine).equals(events),
                    "%s has other events after the restore",
                    machine.node);
            try (FailoverClient client = clientOf(machine)) {
                append(client, /* count= */ 1, /* isLarge= */ false);
            }
            machine.node.kill();
            run.count("restores", 1);
        }
    }

    private FailoverClient clientOf(Machine machine) {
        return new FailoverClient(
                List.of(machine.node.address()), run.random().split(), /* timeoutMillis= */ 15_000);
    }

    /** Appends events in one pipeline, and repeats each append that was not acknowledged. */
    private void append(FailoverClient client, int count, boolean isLarge)
            throws InterruptedException {
        List<Object[]> commands = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int partition = i % LAYOUT.partitions();
            UUID id = EventContentGenerator.newId(run.random(), isLarge);
            var event = new AppendAttempt.SentEvent(id, "größe-" + partition, "any");
            commands.add(
                    new AppendAttempt(ClusterWriter.keyOf(partition), List.of(event)).command());
            acknowledged.add(id);
        }
        boolean[] isStored = new boolean[count];
        client.callAll(
                commands, (index, reply) -> isStored[index] = !(reply instanceof RespValue.Failed));
        for (int i = 0; i < count; i++) {
            if (!isStored[i]) {
                client.callWithRetry(List.of(commands.get(i)));
            }
        }
    }

    /** Reads all events of a node, and verifies their contents. */
    private List<StoredEvent> eventsOf(Machine machine) throws IOException, InterruptedException {
        List<StoredEvent> events = new ArrayList<>();
        try (FailoverClient client = clientOf(machine)) {
            for (int partition = 0; partition < LAYOUT.partitions(); partition++) {
                client.callWithRetry(List.of("EPSEQ", partition)); // waits for the latest commit
                int first = events.size();
                boolean hasMore = true;
                while (hasMore) {
                    RespValue.Dictionary page =
                            client.callWithRetry(
                                            List.of(
                                                    "EPSCAN",
                                                    partition,
                                                    events.size() - first,
                                                    "+",
                                                    "COUNT",
                                                    200))
                                    .asDictionary();
                    if (page.get("events") instanceof RespValue.Array(List<RespValue> elements)) {
                        for (RespValue element : elements) {
                            events.add(StoredEvent.of(element));
                        }
                    }
                    hasMore = page.get("has_more") instanceof RespValue.Bool(boolean more) && more;
                }
            }
        }
        return events;
    }

    private boolean isSettled() {
        return machines.stream()
                .map(VolumeRecoveryScenario::info)
                .allMatch(VolumeRecoveryScenario::isSettled);
    }

    private static boolean isSettled(String info) {
        return info.contains("cluster_restart:ready")
                && new ClusterHealth(ClusterInfoSection.parse(info).orElseThrow()).isStable();
    }

    /** Returns a node's INFO, or an empty string if the node does not reply. */
    private static String info(Machine machine) {
        try (ScenarioConnection connection = new ScenarioConnection(machine.node.address())) {
            return connection.call("INFO", "cluster", "persistence").toString();
        } catch (IOException _) {
            return "";
        }
    }

    @Override
    public void close() {
        for (Machine machine : machines) {
            machine.node.close();
            machine.volume.close();
        }
    }
}
