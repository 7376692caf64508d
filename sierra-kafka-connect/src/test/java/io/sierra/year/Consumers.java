package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The shop's consumers. The group {@code shipping} and the read model of expired payments stay for
 * the whole run. The other groups exist for a day.
 */
final class Consumers {
    private static final String SHIPPING = "EFEED GROUP shipping worker STREAMPREFIX order-";

    /** A parked order waits this many days longer than the other orders of its day exist. */
    private static final int OVERDUE_DAYS = 3;

    private static final int DAILY_GROUPS = 3;

    /** {@code shipping}, and the group of the {@link CartWorker}. */
    private static final int PERMANENT_GROUPS = 2;

    private final Plan plan;
    private final ShopModel model;
    private final List<String> expiredPayments = new ArrayList<>();
    private String paymentsToken = "";

    Consumers(Plan plan, ShopModel model) {
        this.plan = plan;
        this.model = model;
    }

    void consume(Connection store, int day) throws IOException {
        int overdueDay = day - plan.monthDays() - OVERDUE_DAYS;
        if (overdueDay >= 1) {
            store.call("EGROUP shipping SKIP " + poisonOrder(overdueDay));
            model.unpark(poisonOrder(overdueDay));
        }
        ship(store, poisonOrder(day));
        for (int number = 0; number < DAILY_GROUPS; number++) {
            addGroups(store, day, number);
            if (day > 1) {
                deleteGroups(store, day - 1, number);
            }
        }
    }

    private static String poisonOrder(int day) {
        return Shop.id("order", day, Shop.UNPAID_ORDERS);
    }

    /** Acknowledges all orders except one, which is parked at its first event. */
    private void ship(Connection store, String poison) throws IOException {
        String acknowledgement = "";
        boolean isParked = false;
        RespReply page;
        do {
            page = store.call(SHIPPING + acknowledgement);
            acknowledgement = " ACK " + page.get("token").string();
            for (RespReply event : page.events()) {
                if (event.get("stream_id").string().equals(poison)
                        && event.get("stream_version").number() == 0) {
                    acknowledgement +=
                            " REJECT %d %d undeliverable PARK"
                                    .formatted(
                                            event.get("partition_id").number(),
                                            event.get("partition_sequence").number());
                    isParked = true;
                }
            }
        } while (!page.get("caught_up").bool() || !page.events().isEmpty());
        store.call(SHIPPING + acknowledgement + " LEAVE");
        assertThat(isParked).as("%s was delivered", poison).isTrue();
        model.park(poison);
    }

    private void addGroups(Connection store, int day, int number) throws IOException {
        String poll =
                "EFEED GROUP " + Shop.id("report", day, number) + " worker STREAMPREFIX order-";
        store.call(poll + " FROM LATEST");
        store.call(poll + " LEAVE");
        String job = Shop.id("job", day, number);
        store.call("XGROUP CREATE " + job + " workers 0 MKSTREAM");
    }

    private void deleteGroups(Connection store, int day, int number) throws IOException {
        store.call("EGROUP " + Shop.id("report", day, number) + " DELETE");
        store.call("XGROUP DESTROY " + Shop.id("job", day, number) + " workers");
    }

    /** Updates the read model, and returns true once it has seen all timeouts of the day. */
    boolean haveTimeoutsFired(Connection store) throws IOException {
        paymentsToken =
                store.readFeed(
                        paymentsToken,
                        "NAMES 1 PaymentExpired",
                        event -> expiredPayments.add(event.get("stream_id").string()));
        return expiredPayments.size() >= Shop.UNPAID_ORDERS;
    }

    /** Checks that the timeout of each unpaid order has fired once, and no other. */
    void verifyTimeouts(int day) {
        assertThat(expiredPayments)
                .containsExactlyInAnyOrderElementsOf(Shop.ids("order", day, 0, Shop.UNPAID_ORDERS));
        expiredPayments.clear();
    }

    /** Sends what monitoring and the console send, and checks that only live groups are listed. */
    void list(Connection store) throws IOException {
        assertThat(store.call("ESUBS GROUPS").elements()).hasSize(DAILY_GROUPS + PERMANENT_GROUPS);
        assertThat(store.call("ESUBS WORKERS").elements()).hasSize(DAILY_GROUPS);
        assertThat(store.call("ESTREAMS PREFIX order-").get("streams").elements()).isNotEmpty();
        store.call("ECOUNT PREFIX order-");
        store.call("ELATERS PREFIX plan-");
        store.call("ERETAIN");
        store.call("INFO");
    }
}
