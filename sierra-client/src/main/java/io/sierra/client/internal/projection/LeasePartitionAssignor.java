package io.sierra.client.internal.projection;

import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.sql.SqlDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Divides a processor's partitions among its running instances. Each instance holds a lease, a
 * table row whose counter it increments once a second. A lease expires if its counter is unchanged
 * for 5 seconds, so clocks are never compared.
 *
 * <p>Instances may briefly disagree and handle the same partition. The conditional update of the
 * checkpoint then decides whose result is committed.
 *
 * <p>Instances of a release that another release supersedes are standbys: they get partitions only
 * while no regular instance runs. Their leases use a different name, because every client version
 * counts the leases under the processor's name.
 *
 * <p>If the partitions must not be divided, the first instance takes all of them. Its id sorts
 * before the ids of instances that divide them, so that a rolling deployment leaves no partition
 * without an owner.
 */
public final class LeasePartitionAssignor implements PartitionAssignor {
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How long other instances get to notice a rebalance and release their partitions. */
    private static final long HANDOVER_NANOS = TimeUnit.MILLISECONDS.toNanos(1_900);

    /**
     * Ends each id. Without it, an instance of 0.10.0 stores a checkpoint after each filtered
     * event.
     */
    private static final String ID_SUFFIX = "+";

    private final SqlDatabase database;
    private final LeaseGroup regular;
    private final LeaseGroup standby;
    private final IntSupplier partitions;
    private final boolean isUndivided;
    private final String instance;

    private LeaseGroup joined;

    private List<String> instances;
    private long changedNanos = System.nanoTime() - HANDOVER_NANOS;
    private Set<Integer> own = Set.of();

    private record Heartbeat(long count, long nanos) {}

    /** The live instances of both groups. */
    private record Instances(List<String> regular, List<String> standby) {}

    public LeasePartitionAssignor(
            SqlDatabase database,
            PollingQueryBatcher poll,
            String processor,
            IntSupplier partitions,
            boolean isUndivided) {
        this.isUndivided = isUndivided;
        String id = UUID.randomUUID().toString().substring(1) + ID_SUFFIX;
        this.instance = isUndivided ? "!" + id.substring(1) : id;
        this.instances = List.of(instance);
        this.database = database;
        this.regular = new LeaseGroup(processor, poll);
        this.standby = new LeaseGroup(processor + "~", poll);
        this.joined = regular;
        this.partitions = partitions;
    }

    @Override
    public Set<Integer> renew(boolean isSuperseded) throws Exception {
        LeaseGroup group = isSuperseded ? standby : regular;
        if (group != joined) {
            end();
            joined = group;
        }
        Instances live = group.renewal.poll();
        long now = System.nanoTime();

        boolean standsBy = isSuperseded && !live.regular().isEmpty();
        List<String> members = isSuperseded ? live.standby() : live.regular();
        List<String> running = standsBy ? List.of() : members;
        if (!running.equals(instances)) {
            instances = running;
            changedNanos = now;
        }
        int index = running.indexOf(instance);
        Set<Integer> part =
                index < 0 || (isUndivided && index > 0)
                        ? new TreeSet<>()
                        : PartitionAssignor.partitionsOf(
                                partitions.getAsInt(), index, isUndivided ? 1 : running.size());
        if (now - changedNanos < HANDOVER_NANOS) {
            part.retainAll(own);
        }
        own = part;
        return part;
    }

    private Instances renew(LeaseGroup group, Connection connection) throws SQLException {
        long now = System.nanoTime();
        group.beat(connection);
        return new Instances(regular.running(connection, now), standby.running(connection, now));
    }

    @Override
    public void end() throws Exception {
        joined.renewal.leave();
        database.transact(connection -> {
            joined.delete(connection, instance);
            return true;
        });
    }

    /** The leases under one name: either the regular instances or the standbys. */
    private final class LeaseGroup {
        private final String processor;

        /** The last counter value of each instance, and when it was first seen. */
        private final Map<String, Heartbeat> beats = new HashMap<>();

        private final PollingQueryBatcher.Member<Instances> renewal;

        /** Never repeats, or a recreated lease would look unchanged and expire at once. */
        private long ownCount;

        private LeaseGroup(String processor, PollingQueryBatcher poll) {
            this.processor = processor;
            this.renewal = poll.member(database, connection -> renew(this, connection));
        }

        private void beat(Connection connection) throws SQLException {
            ownCount++;
            int renewed =
                    SqlDatabase.update(
                            connection,
                            "UPDATE sierra_leases SET beats = ?"
                                    + " WHERE processor = ? AND instance = ?",
                            ownCount,
                            processor,
                            instance);
            if (renewed == 0) {
                SqlDatabase.update(
                        connection,
                        "INSERT INTO sierra_leases (processor, instance, beats) VALUES (?, ?, ?)",
                        processor,
                        instance,
                        ownCount);
            }
        }

        /** Deletes expired leases and returns the live instances, sorted so that all agree. */
        private List<String> running(Connection connection, long now) throws SQLException {
            Map<String, Long> counts = new TreeMap<>();
            SqlDatabase.query(
                            connection,
                            row -> Map.entry(row.getString(1), row.getLong(2)),
                            "SELECT instance, beats FROM sierra_leases WHERE processor = ?",
                            processor)
                    .forEach(row -> counts.put(row.getKey(), row.getValue()));
            beats.keySet().retainAll(counts.keySet());
            for (Map.Entry<String, Long> count : Map.copyOf(counts).entrySet()) {
                Heartbeat last = beats.get(count.getKey());
                if (last == null || last.count() != count.getValue()) {
                    beats.put(count.getKey(), new Heartbeat(count.getValue(), now));
                } else if (now - last.nanos() > LEASE_NANOS) {
                    counts.remove(count.getKey());
                    delete(connection, count.getKey());
                }
            }
            return List.copyOf(counts.keySet());
        }

        private void delete(Connection connection, String other) throws SQLException {
            SqlDatabase.update(
                    connection,
                    "DELETE FROM sierra_leases WHERE processor = ? AND instance = ?",
                    processor,
                    other);
        }
    }
}
