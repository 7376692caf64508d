package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Runs the {@link Shop} on three nodes, day after day, with a continuous backup and a restart every
 * month. Each day waits for all work that has become due, so days are comparable however fast the
 * machine is.
 */
final class YearScenario implements AutoCloseable {
    /**
     * The two steps of a day. The second is shorter than the delay of compaction, so that each day
     * has one compaction, at whichever step retention writes its tombstones.
     */
    private static final Duration LONG_STEP = Duration.ofHours(23).plusMinutes(40);

    private static final Duration SHORT_STEP = Duration.ofDays(1).minus(LONG_STEP);

    private static final int REQUEST_REPETITIONS = 3;

    /** One page takes about as much CPU time as a measurement can resolve. */
    private static final int FIRST_PAGES = 10;

    private final Plan plan;
    private final Meter meter = new Meter();
    private final SteppedClock clock;
    private final YearCluster cluster;
    private final YearBackup backup;
    private final ShopModel model;
    private final Shop shop;
    private final Consumers consumers;
    private final CartApplication carts;

    /** The costs of the most recent days. */
    private final Map<Subject, List<Figures>> dailyCosts = new EnumMap<>(Subject.class);

    private YearScenario(Path directory, Plan plan) throws IOException, SQLException {
        this.plan = plan;
        clock = new SteppedClock(Duration.ofDays(2L * plan.days()));
        cluster = new YearCluster(directory, clock, meter);
        backup = new YearBackup(directory, plan, clock);
        model = new ShopModel(plan);
        shop = new Shop(plan, model, clock);
        consumers = new Consumers(plan, model);
        carts = new CartApplication(plan, shop, model);
    }

    /** Throws an {@link AssertionError} if a node or a restored store has wrong data. */
    static Comparison run(Path directory, Plan plan) throws Exception {
        try (YearScenario scenario = new YearScenario(directory, plan)) {
            Comparison comparison = scenario.run();
            System.out.println(comparison);
            return comparison;
        }
    }

    private Comparison run() throws Exception {
        cluster.start();
        try (Connection store = new Connection(cluster.address())) {
            shop.setPolicies(store);
        }
        liveThrough(1, plan.baselineDay());
        Map<Subject, Figures> young = examine();
        liveThrough(plan.baselineDay() + 1, plan.days());
        return new Comparison(plan, young, examine());
    }

    /** Omits the restart after the last day, because {@link #examine} restarts the nodes. */
    private void liveThrough(int firstDay, int lastDay) throws Exception {
        for (int day = firstDay; day <= lastDay; day++) {
            try (Connection store = new Connection(cluster.address())) {
                live(store, day);
            }
            if (plan.endsMonth(day) && day < lastDay) {
                System.out.println("day " + day + ": " + cluster.size(count(verifyCluster())));
                cluster.stop();
                cluster.start();
            }
        }
    }

    private void live(Connection store, int day) throws Exception {
        note(Subject.APPENDS, meter.settledCostOf(() -> shop.trade(store, day)));
        note(Subject.GROUPS, meter.costOf(() -> consumers.consume(store, day)));
        // Not compared, because the cost includes the threads of the clients.
        var _ = meter.settledCostOf(() -> carts.run(cluster.address(), store, day));
        Figures morningBackup = meter.costOf(() -> backup.advance(cluster.address()));
        note(
                Subject.UPKEEP,
                meter.settledCostOf(() -> {
                    pass(LONG_STEP);
                    awaitTimeouts(store, day);
                    pass(SHORT_STEP);
                }));
        model.endDay();
        note(Subject.BACKUP_SCRUB, meter.costOf(backup::scrub));
        Figures eveningBackup = meter.costOf(() -> backup.advance(cluster.address()));
        note(Subject.BACKUP, morningBackup.plus(eveningBackup));
        note(Subject.LOADS, meter.costOf(() -> shop.load(store, day)));
        if (plan.isAveraged(day)) {
            noteRequest(Subject.LISTINGS, () -> consumers.list(store));
            noteRequest(Subject.FIRST_PAGE, () -> readFirstPages(store, "COUNT 100"));
            noteRequest(
                    Subject.FILTERED_FIRST_PAGE,
                    () -> readFirstPages(store, "COUNT 100 STREAMPREFIX order-"));
        }
    }

    private static void readFirstPages(Connection store, String options) throws IOException {
        for (int i = 0; i < FIRST_PAGES; i++) {
            store.readFirstPage(options);
        }
    }

    private void pass(Duration step) throws Exception {
        cluster.awaitRetention();
        cluster.awaitReplication();
        clock.step(step);
        cluster.awaitCompaction();
        cluster.awaitRetention();
    }

    private void awaitTimeouts(Connection store, int day) throws Exception {
        RealCluster.awaitValue(
                "the firing of all payment timeouts",
                () -> {
                    cluster.wake();
                    return consumers.haveTimeoutsFired(store);
                },
                /* expected= */ true);
        consumers.verifyTimeouts(day);
    }

    private void noteRequest(Subject subject, Meter.Work request) throws Exception {
        note(subject, meter.lowestCostOf(REQUEST_REPETITIONS, request));
    }

    private void note(Subject subject, Figures cost) {
        List<Figures> costs = dailyCosts.computeIfAbsent(subject, _ -> new ArrayList<>());
        costs.add(cost);
        if (costs.size() > plan.averagedDays()) {
            costs.removeFirst();
        }
    }

    /** Takes all figures of a compared day. An idle day follows that day. */
    private Map<Subject, Figures> examine() throws Exception {
        Map<Subject, Figures> figures = new EnumMap<>(Subject.class);
        dailyCosts.forEach((subject, costs) -> figures.put(subject, Figures.meanOf(costs)));
        figures.put(Subject.PROCESS, meter.footprint());
        figures.put(Subject.IDLE_DAY, passIdleDay());
        Map<String, List<StoredEvent>> events = verifyCluster();
        figures.put(Subject.STORE, cluster.size(count(events)));
        for (int i = 0; i < plan.repetitions(); i++) {
            restore(events).forEach((subject, cost) -> figures.merge(subject, cost, Figures::min));
        }
        for (int i = 0; i < plan.repetitions(); i++) {
            cluster.loseDisk();
            figures.merge(
                    Subject.REPLACED_DISK, meter.settledCostOf(cluster::replaceDisk), Figures::min);
        }
        model.verify(eventsAt(cluster.addressOfReplacedNode()));
        for (int i = 0; i < plan.repetitions(); i++) {
            cluster.stop();
            figures.merge(Subject.STARTUP, meter.settledCostOf(cluster::start), Figures::min);
        }
        return figures;
    }

    /** Returns the cost of a day without clients, except for the scrub of the backup. */
    private Figures passIdleDay() throws Exception {
        Figures day =
                meter.settledCostOf(() -> {
                    backup.advance(cluster.address());
                    pass(LONG_STEP);
                    pass(SHORT_STEP);
                });
        model.endDay();
        backup.scrub();
        return day.plus(meter.costOf(() -> backup.advance(cluster.address())));
    }

    /** Restores the newest recovery point, which must have the given events. */
    private Map<Subject, Figures> restore(Map<String, List<StoredEvent>> expected)
            throws Exception {
        Figures restore = meter.costOf(backup::restore);
        try (RealServer restored = backup.startRestored()) {
            assertThat(eventsAt(restored.address())).isEqualTo(expected);
            awaitCompaction(restored);
        }
        Figures startup =
                meter.costOf(() -> Meter.onOtherThread(() -> backup.startRestored().close()));
        backup.deleteRestored();
        return Map.of(Subject.RESTORE, restore, Subject.RESTORED_STARTUP, startup);
    }

    /** A restored store records its progress once it has checked the old tombstones. */
    private static void awaitCompaction(RealServer restored) throws Exception {
        try (Connection store = new Connection(restored.address())) {
            RealCluster.awaitValue(
                    "the first compaction of the restored store",
                    () -> store.call("EERASED").elements().getFirst().get("waiting").number(),
                    /* expected= */ 0L);
        }
    }

    private Map<String, List<StoredEvent>> verifyCluster() throws IOException {
        try (Connection store = new Connection(cluster.address())) {
            Map<String, List<StoredEvent>> events = StoredEvent.readAll(store);
            model.verify(events);
            shop.verifyDeadlines(store);
            return events;
        }
    }

    private static Map<String, List<StoredEvent>> eventsAt(InetSocketAddress address)
            throws IOException {
        try (Connection store = new Connection(address)) {
            return StoredEvent.readAll(store);
        }
    }

    private static long count(Map<String, List<StoredEvent>> events) {
        return events.values().stream().mapToLong(List::size).sum();
    }

    @Override
    public void close() throws SQLException {
        cluster.close();
        carts.close();
    }
}
