package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.StoredEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Rolls disks back to old copies, as when machines are restored from snapshots. Events that a
 * quorum has lost cannot be guaranteed. Checks that no process crashes, that no disk drops events
 * that it knows are committed, and that diverged nodes report their divergence.
 */
final class DiskRollbackScenario {
    private static final long MOST_BETWEEN_STARTS = 5_000 * MILLI;
    private static final long RECOVERY = 10_000 * MILLI;

    private final SimulationEnvironment world;
    private final List<SimulatedServer> servers;
    private final CommittedEventsModel confirmed;
    private final Map<SimulatedServer, MemoryDevice> copies = new LinkedHashMap<>();

    /** By server: the events of each partition that it showed at its last start. */
    private final Map<SimulatedServer, List<List<StoredEvent>>> known = new HashMap<>();

    DiskRollbackScenario(
            SimulationEnvironment world,
            List<SimulatedServer> servers,
            CommittedEventsModel confirmed) {
        this.confirmed = confirmed;
        this.world = world;
        this.servers = servers;
    }

    /** Takes a copy of a server's disk, which may be restored later. */
    void copy(SimulatedServer server) {
        copies.put(server, server.disk().copy());
    }

    /** Restores some of the copies, and restarts those servers and some others one by one. */
    void setBack() throws IOException {
        tellLeftOut();
        List<SimulatedServer> stopped = new ArrayList<>();
        for (SimulatedServer server : servers) {
            MemoryDevice copy = world.isOneIn(3) ? null : copies.get(server);
            if (copy != null || world.isOneIn(2)) {
                server.hold();
                stopped.add(server);
            }
            if (copy != null) {
                server.setBack(copy);
            }
        }
        Collections.shuffle(stopped, world.random());
        for (SimulatedServer server : stopped) {
            server.startNow();
            noteKnown(server);
            pass(world.random().nextLong(MOST_BETWEEN_STARTS));
        }
        pass(RECOVERY);
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            compare(id);
        }
    }

    /**
     * Notifies removed replicas, as real servers do every two seconds (rule M4). Otherwise such a
     * replica and a rolled-back disk could form a quorum of an obsolete configuration.
     */
    private void tellLeftOut() {
        List<SimulatedProcess> running =
                servers.stream().map(SimulatedServer::process).filter(Objects::nonNull).toList();
        for (SimulatedProcess leader : running) {
            for (int id = 0; id < world.partitioning().partitionCount(); id++) {
                ReplicaStateView view = leader.viewOf(id);
                if (leader.self().equals(view.leader())) {
                    for (SimulatedProcess other : running) {
                        other.onLeadersView(id, view);
                    }
                }
            }
        }
    }

    private void pass(long duration) {
        world.time().pass(duration, () -> {});
    }

    private void noteKnown(SimulatedServer server) throws IOException {
        SimulatedProcess process = server.process();
        if (process != null && isOpen(process.store())) {
            List<List<StoredEvent>> events = new ArrayList<>();
            for (int id = 0; id < world.partitioning().partitionCount(); id++) {
                events.add(eventsOf(process.store(), id));
            }
            known.put(server, events);
        }
    }

    private static boolean isOpen(StoreEngine store) {
        return store.buckets().stream().allMatch(bucket -> bucket.state() instanceof Bucket.Open);
    }

    /** Returns a partition's events without the expired ones, which an old disk may still show. */
    private List<StoredEvent> eventsOf(StoreEngine store, int partitionId) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        store.reader()
                .scanPartition(
                        partitionId,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        store.reader().watermark(partitionId),
                        event -> events.add(StoredEvent.of(event)));
        events.removeIf(confirmed::hasExpired);
        return events;
    }

    private void compare(int partitionId) throws IOException {
        List<StoredEvent> common = List.of();
        for (SimulatedServer server : servers) {
            SimulatedProcess process = server.process();
            if (process == null || !isOpen(process.store())) {
                continue;
            }
            List<StoredEvent> events = eventsOf(process.store(), partitionId);
            if (known.containsKey(server) && process.hasDeletedLog(partitionId)) {
                events = known.get(server).get(partitionId); // must agree with the other nodes
            } else if (known.containsKey(server)) {
                requireSameStart(server, events, known.get(server).get(partitionId), true);
            }
            Conflict conflict = process.viewOf(partitionId).conflict();
            if (conflict != null) {
                world.note("node %d: %s", server.index(), conflict);
                events =
                        events.stream()
                                .filter(event ->
                                        event.partitionSequence() < conflict.firstSequence())
                                .toList();
            }
            requireSameStart(server, events, common, false);
            common = events.size() > common.size() ? events : common;
        }
    }

    private static void requireSameStart(
            SimulatedServer server,
            List<StoredEvent> events,
            List<StoredEvent> others,
            boolean isComplete) {
        int length = isComplete ? others.size() : Math.min(events.size(), others.size());
        boolean areSame = events.size() >= length;
        for (int i = 0; areSame && i < length; i++) {
            areSame = CommittedEventsModel.isSame(events.get(i), others.get(i));
        }
        if (!areSame) {
            throw violation(
                    "node %d has other events without a word: %s and not %s",
                    server.index(), events, others);
        }
    }
}
