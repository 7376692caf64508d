package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Writes the same amount of data every day, and tells the {@link ShopModel} what it has done. */
final class Shop {
    /** The first orders of each day are never paid, so their payment timeouts fire. */
    static final int UNPAID_ORDERS = 30;

    private static final int ERASED_ORDERS = 5;
    private static final int READINGS_PER_SENSOR = 25;

    /** About 300 for each partition, which is more than one tombstone can exempt. */
    private static final int RENEWALS = 1_200;

    private static final Duration PAYMENT_TIMEOUT = Duration.ofMinutes(30);

    private final Plan plan;
    private final ShopModel model;
    private final InstantSource clock;

    Shop(Plan plan, ShopModel model, InstantSource clock) {
        this.plan = plan;
        this.model = model;
        this.clock = clock;
    }

    /** Returns an id that sorts by day and has the same length on all days. */
    static String id(String category, int day, int number) {
        return "%s-%04d-%03d".formatted(category, day, number);
    }

    static List<String> ids(String category, int day, int first, int end) {
        return IntStream.range(first, end).mapToObj(number -> id(category, day, number)).toList();
    }

    void setPolicies(Connection store) throws IOException {
        store.call("ERETAIN order-* DAYS " + plan.monthDays());
        store.call("ERETAIN receipt-* DAYS " + plan.weekDays());
        store.call("ERETAIN cart-* IDLE " + plan.idleDays());
        store.call("ERETAIN sensor-* EVENTS " + ShopModel.SENSOR_EVENTS);
    }

    void trade(Connection store, int day) throws IOException {
        if (day <= plan.monthDays()) {
            sellPlans(store, day);
        }
        takeOrders(store, day);
        append(store, ids("receipt", day, 0, 2 * plan.orders()), "ReceiptIssued");
        List<String> sensors = ids("sensor", /* day= */ 0, 0, plan.orders() / 15);
        for (int i = 0; i < READINGS_PER_SENSOR; i++) {
            append(store, sensors, "Measured");
        }
        if (day > 1) {
            eraseOrders(store, day);
        }
    }

    /** The first year starts after a trial, so no renewal falls due before the run ends. */
    private void sellPlans(Connection store, int day) throws IOException {
        List<String> plans = ids("plan", day, 0, RENEWALS / plan.monthDays());
        append(store, plans, "PlanSold");
        Duration term = Duration.ofDays(Math.max(365, plan.days()) + plan.monthDays());
        setDeadlines(store, plans, term, "RenewalDue");
    }

    private void takeOrders(Connection store, int day) throws IOException {
        List<String> orders = ids("order", day, 0, plan.orders());
        append(store, orders, "OrderPlaced");
        setDeadlines(store, orders, PAYMENT_TIMEOUT, "PaymentExpired");
        append(store, orders.subList(UNPAID_ORDERS, plan.orders()), "OrderPaid");
        append(store, orders.subList(UNPAID_ORDERS, plan.orders()), "OrderShipped");
        orders.subList(0, UNPAID_ORDERS).forEach(order -> model.append(order, "PaymentExpired"));
    }

    /** Erases a few orders that are half as old as their policy allows. */
    private void eraseOrders(Connection store, int day) throws IOException {
        List<String> orders =
                ids("order", middleAged(day), plan.orders() - ERASED_ORDERS, plan.orders());
        store.pipeline(orders.stream().map(order -> "EERASE " + order + " - +").toList());
        orders.forEach(model::erase);
    }

    private int middleAged(int day) {
        return Math.max(1, day - plan.monthDays() / 2);
    }

    /** Loads one day's orders, which no earlier load has brought into the read cache. */
    void load(Connection store, int day) throws IOException {
        List<String> orders = ids("order", middleAged(day), UNPAID_ORDERS, plan.orders());
        for (RespReply order :
                store.pipeline(orders.stream().map(id -> "ESCAN " + id + " - +").toList())) {
            assertThat(order.events()).hasSize(3);
        }
    }

    void append(Connection store, List<String> streams, String name) throws IOException {
        List<String> commands = new ArrayList<>();
        for (String stream : streams) {
            long version = model.append(stream, name);
            commands.add(
                    "EAPPEND %s %s PAYLOAD %s EXPECTED_VERSION %s"
                            .formatted(
                                    stream,
                                    name,
                                    ShopModel.payloadOf(stream, version),
                                    version == 0 ? "empty" : version - 1));
        }
        store.pipeline(commands);
    }

    /** Sets deadlines on streams that have one event. */
    private void setDeadlines(Connection store, List<String> streams, Duration delay, String name)
            throws IOException {
        long dueMillis = clock.millis() + delay.toMillis();
        store.pipeline(
                streams.stream()
                        .map(id ->
                                "ELATER %d %s %s PAYLOAD %s"
                                        .formatted(dueMillis, id, name, ShopModel.payloadOf(id, 1)))
                        .toList());
    }

    /** Checks that all renewals are pending, and that the records of old timeouts are gone. */
    void verifyDeadlines(Connection store) throws IOException {
        assertThat(store.call("ECOUNT PREFIX $deadline-plan-").get("streams").number())
                .isEqualTo(RENEWALS - RENEWALS % plan.monthDays());
        assertThat(store.call("ECOUNT PREFIX $deadline-order-").get("streams").number())
                .as("orders with records of finished deadlines")
                .isLessThanOrEqualTo(3L * plan.orders());
    }
}
