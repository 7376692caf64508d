package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.year.CartTotals.Line;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Fills, checks out and erases the carts of each day, and tells the {@link ShopModel}. */
final class CartCustomers {
    /** A cart has an address, and then these items. */
    private static final int ITEMS = 2;

    private final Plan plan;
    private final Shop shop;
    private final ShopModel model;
    private final ErasedAddresses erased;

    /** What happens to a cart. An {@code IDLE} policy deletes those without a checkout. */
    enum Fate {
        SOLD,
        ERASED_THEN_SOLD,
        SOLD_THEN_ERASED,
        ERASED_THEN_ABANDONED,
        CONTINUED_NEXT_DAY,
        REOPENED_AFTER_EXPIRY
    }

    CartCustomers(Plan plan, Shop shop, ShopModel model, ErasedAddresses erased) {
        this.plan = plan;
        this.shop = shop;
        this.model = model;
        this.erased = erased;
    }

    private List<String> cartsOf(int day, Fate... fates) {
        List<Fate> all = List.of(Fate.values());
        List<Fate> wanted = List.of(fates);
        return IntStream.range(0, day < 1 ? 0 : plan.orders() / 5)
                .filter(number -> wanted.contains(all.get(number % all.size())))
                .mapToObj(number -> Shop.id("cart", day, number))
                .toList();
    }

    /** Returns the items that were added. */
    List<Line> fill(Connection store, int day) throws IOException {
        List<String> carts = cartsOf(day, Fate.values());
        shop.append(store, carts, "AddressEntered");
        List<Line> items = new ArrayList<>();
        for (int i = 0; i < ITEMS; i++) {
            items.addAll(append(store, carts, "ItemAdded"));
        }
        items.addAll(append(store, cartsOf(day - 1, Fate.CONTINUED_NEXT_DAY), "ItemAdded"));
        int expiredDay = day - plan.idleDays() - ShopModel.TOLERANCE_DAYS - 1;
        List<String> reopened = cartsOf(expiredDay, Fate.REOPENED_AFTER_EXPIRY);
        for (String cart : reopened) {
            assertThat(store.call("ESLIFE " + cart).get("begins").number())
                    .as("the first version of %s after its deletion", cart)
                    .isEqualTo(1 + ITEMS);
            model.reopen(cart, 1 + ITEMS);
        }
        items.addAll(append(store, reopened, "ItemAdded"));
        return items;
    }

    /** Returns the checkouts, after each of which the worker must delete the cart. */
    List<Line> checkOut(Connection store, int day) throws IOException {
        List<String> carts = cartsOf(day, Fate.SOLD, Fate.ERASED_THEN_SOLD, Fate.SOLD_THEN_ERASED);
        List<Line> checkouts = append(store, carts, "CheckedOut");
        carts.forEach(model::delete);
        return checkouts;
    }

    static long itemsOf(List<Line> checkouts) {
        return (long) ITEMS * checkouts.size();
    }

    void eraseBeforeCheckout(Connection store, int day) throws IOException {
        List<String> carts = cartsOf(day, Fate.ERASED_THEN_SOLD, Fate.ERASED_THEN_ABANDONED);
        eraseAddresses(store, carts);
        carts.forEach(model::eraseFirstEvent);
    }

    void eraseAfterDeletion(Connection store, int day) throws IOException {
        eraseAddresses(store, cartsOf(day, Fate.SOLD_THEN_ERASED));
    }

    private void eraseAddresses(Connection store, List<String> carts) throws IOException {
        store.pipeline(carts.stream().map(cart -> "EERASE " + cart + " 0 0").toList());
        carts.forEach(erased::add);
    }

    private List<Line> append(Connection store, List<String> carts, String name)
            throws IOException {
        shop.append(store, carts, name);
        return carts.stream().map(cart -> new Line(cart, model.lastVersion(cart), name)).toList();
    }
}
