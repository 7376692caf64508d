package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.server.testing.RealCluster;
import io.sierra.year.CartTotals.Line;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Runs the consumers of the carts for a part of each day: a worker that deletes the sold carts, a
 * read model and the Kafka connector. None of them accepts gaps. The last two are the readers.
 */
final class CartApplication implements AutoCloseable {
    private final Plan plan;
    private final ErasedAddresses erased = new ErasedAddresses();
    private final CartCustomers customers;
    private final CartWorker worker = new CartWorker(erased);
    private final CartReadModel readModel = new CartReadModel(erased);
    private final CartTopic topic = new CartTopic(erased);

    private long soldItems;

    /** When the readers run. They catch up at the end of each shift. */
    private enum Shift {
        ALL_DAY,
        /** The readers are stopped while the worker deletes carts that they have partly read. */
        RESTARTED,
        /** The readers start after the deletions, and so does the worker after the checkouts. */
        LATE
    }

    CartApplication(Plan plan, Shop shop, ShopModel model) throws SQLException {
        this.plan = plan;
        this.customers = new CartCustomers(plan, shop, model, erased);
    }

    /** Each month starts with another shift, so that the monthly rebuilds meet every shift. */
    void run(InetSocketAddress node, Connection store, int day) throws Exception {
        String address = node.getHostString() + ":" + node.getPort();
        int month = plan.monthOf(day);
        int earlierDays = day - 1 - plan.lastDayOf(month - 1);
        List<Shift> shifts = List.of(Shift.values());
        Shift shift = shifts.get((month - 1 + earlierDays) % shifts.size());
        try (Day today = new Day(address, store, plan.endsMonth(day))) {
            today.run(day, shift);
        }
        worker.forgetHandled();
        erased.verify();
    }

    /** One run of the application's process. */
    private final class Day implements AutoCloseable {
        private final String address;
        private final Connection store;
        private final SierraClient client;
        private final List<Subscription> readers = new ArrayList<>();
        private final List<Subscription> workers = new ArrayList<>();
        private boolean needsRebuild;

        Day(String address, Connection store, boolean needsRebuild) {
            this.address = address;
            this.store = store;
            this.needsRebuild = needsRebuild;
            this.client = SierraClient.builder().nodes(address).connect();
        }

        void run(int day, Shift shift) throws Exception {
            if (needsRebuild) {
                worker.rebuild(store);
            }
            if (shift != Shift.LATE) {
                workers.add(worker.start(client));
                startReaders();
            }
            List<Line> items = customers.fill(store, day);
            if (shift != Shift.LATE) {
                // An erasure cannot recall an event that is already on its way to a handler.
                awaitWorker(items);
                awaitReaders();
            }
            if (shift == Shift.RESTARTED) {
                stopReaders();
            }
            customers.eraseBeforeCheckout(store, day);
            List<Line> checkouts = customers.checkOut(store, day);
            soldItems += CartCustomers.itemsOf(checkouts);
            if (shift == Shift.LATE) {
                workers.add(worker.start(client));
            }
            awaitWorker(items);
            awaitWorker(checkouts);
            customers.eraseAfterDeletion(store, day);
            if (shift != Shift.ALL_DAY) {
                startReaders();
            }
            awaitReaders();
        }

        private void startReaders() {
            if (needsRebuild) {
                needsRebuild = false;
                readModel.rebuild(client.store(CartEvent.TYPES));
                topic.rebuild(address);
                soldItems = 0;
            }
            readers.add(readModel.start(client.store(CartEvent.TYPES)));
            topic.start(address);
        }

        private void stopReaders() {
            readers.forEach(Subscription::close);
            readers.clear();
            topic.stop();
        }

        private void awaitWorker(List<Line> lines) throws InterruptedException {
            RealCluster.await(
                    "the worker has handled " + lines,
                    () -> {
                        requireRunning(workers);
                        return worker.hasHandled(lines);
                    });
        }

        /** Reads the store anew for each comparison, because carts can expire meanwhile. */
        private void awaitReaders() throws Exception {
            RealCluster.awaitValue(
                    "the difference between the read model and the store",
                    () -> {
                        requireRunning(readers);
                        return differenceOf(readModel.totals());
                    },
                    /* expected= */ "");
            RealCluster.awaitValue(
                    "the difference between the topic and the store",
                    () -> {
                        String difference = differenceOf(topic.totals());
                        if (!difference.isEmpty()) {
                            topic.poll();
                        }
                        return difference;
                    },
                    /* expected= */ "");
        }

        private static void requireRunning(List<Subscription> subscriptions) {
            for (Subscription subscription : subscriptions) {
                Subscription.State state = subscription.state();
                assertThat(state.status())
                        .as(state.reason())
                        .isNotEqualTo(Subscription.Status.ENDED);
            }
        }

        private String differenceOf(CartTotals actual) throws IOException {
            Set<Line> stored = storedLines();
            return actual.equals(new CartTotals(stored, soldItems))
                    ? ""
                    : "%d instead of %d sold items, the missing lines %s, and the extra lines %s"
                            .formatted(
                                    actual.soldItems(),
                                    soldItems,
                                    without(stored, actual.lines()),
                                    without(actual.lines(), stored));
        }

        private static List<Line> without(Set<Line> lines, Set<Line> others) {
            return lines.stream().filter(line -> !others.contains(line)).toList();
        }

        private Set<Line> storedLines() throws IOException {
            Set<Line> lines = new HashSet<>();
            var _ =
                    store.readFeed(
                            /* token= */ "",
                            "STREAMPREFIX " + CartEvent.PREFIX,
                            event ->
                                    lines.add(
                                            new Line(
                                                    event.get("stream_id").string(),
                                                    event.get("stream_version").number(),
                                                    event.get("event_name").string())));
            lines.removeIf(line -> line.name().equals("$erased"));
            return lines;
        }

        @Override
        public void close() {
            stopReaders();
            workers.forEach(Subscription::close);
            client.close();
        }
    }

    @Override
    public void close() throws SQLException {
        readModel.close();
    }
}
