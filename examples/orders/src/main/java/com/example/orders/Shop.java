package com.example.orders;

import com.example.orders.Payment.Pay;
import com.example.orders.ShopEvent.OrderPlaced;
import com.example.orders.ShopEvent.PaymentReceived;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.IdConflictException;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.SierraException;
import io.sierra.client.TypedEvents;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;

/**
 * The shop's HTTP API on port 8080. {@code POST /orders/17} and {@code POST /orders/17/payments}
 * accept JSON, {@code GET /customers/c-9} returns a customer's purchases, and {@code /} is the live
 * page. A retried request must carry the same {@code Idempotency-Key}.
 */
final class Shop {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Orders orders;
    private final OpenOrders open;
    private final Customers customers;

    private Shop(Orders orders, OpenOrders open, Customers customers) {
        this.orders = orders;
        this.open = open;
        this.customers = customers;
    }

    /** Starts the shop. The arguments are node addresses; the default is localhost. */
    public static void main(String[] nodes) throws IOException, SQLException {
        SierraClient client =
                SierraClient.builder()
                        .nodes(nodes.length == 0 ? new String[] {"localhost:9090"} : nodes)
                        .name("shop")
                        .connect();
        TypedEvents<ShopEvent> events = client.store(ShopEvent.TYPES);
        OpenOrders open = new OpenOrders();
        events.follow().streamsWithPrefix("order-{").start(open::on);
        DataSource database = JdbcConnectionPool.create("jdbc:h2:./target/shop", "", "");
        Customers customers = new Customers(database, events);
        events.processor("emails", 1).forEach(database, Shop::sendEmail);

        Shop shop = new Shop(new Orders(client), open, customers);
        HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 8080), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        server.createContext("/", shop::page);
        server.createContext("/live", shop::live);
        server.createContext("/orders/", shop::command);
        server.createContext("/customers/", shop::customer);
        server.start();
        System.out.println("http://localhost:8080/");
    }

    /** Stands in for a mail service, which would use the id to ignore duplicate requests. */
    private static void sendEmail(Recorded<ShopEvent> stored) {
        if (stored.event() instanceof PaymentReceived payment) {
            CommandId id = CommandId.causedBy("emails", stored);
            System.out.println("email " + id.id() + " for " + payment.amount());
        }
    }

    private void customer(HttpExchange request) throws IOException {
        String name = request.getRequestURI().getPath().substring("/customers/".length());
        try {
            answer(request, 200, customers.purchasesOf(name));
        } catch (SQLException e) {
            answer(request, 503, Map.of("error", "try again: " + e.getMessage()));
        }
    }

    private void command(HttpExchange request) throws IOException {
        // For example: "", "orders", "17", "payments".
        String[] path = request.getRequestURI().getPath().split("/", -1);
        if (path.length < 3) {
            answer(request, 404, Map.of("error", "which order? /orders/17"));
            return;
        }
        String key = request.getRequestHeaders().getFirst("Idempotency-Key");
        CommandId id = CommandId.of(key == null ? UUID.randomUUID().toString() : key);
        try {
            if (path.length == 3) {
                orders.place(
                        path[2], JSON.readValue(request.getRequestBody(), OrderPlaced.class), id);
                answer(request, 201, Map.of("order", path[2]));
            } else {
                Pay pay = JSON.readValue(request.getRequestBody(), Pay.class);
                answer(request, 200, orders.pay(path[2], pay, id));
            }
        } catch (ConflictException | IdConflictException e) {
            answer(request, 409, Map.of("error", "there is another order " + path[2]));
        } catch (SierraException e) { // the caller can safely retry
            answer(request, 503, Map.of("error", "try again: " + e.getMessage()));
        } catch (IllegalStateException | IllegalArgumentException | IOException e) {
            answer(request, 400, Map.of("error", String.valueOf(e.getMessage())));
        }
    }

    private static void answer(HttpExchange request, int status, Object body) throws IOException {
        byte[] json = JSON.writeValueAsBytes(body);
        request.sendResponseHeaders(status, json.length);
        try (OutputStream out = request.getResponseBody()) {
            out.write(json);
        }
    }

    private void page(HttpExchange request) throws IOException {
        try (InputStream page = Shop.class.getResourceAsStream("/page.html");
                OutputStream out = request.getResponseBody()) {
            request.getResponseHeaders().set("Content-Type", "text/html; charset=utf-8");
            request.sendResponseHeaders(200, 0);
            page.transferTo(out);
        }
    }

    /** Streams the open amounts as server-sent events, until the browser disconnects. */
    private void live(HttpExchange request) throws IOException {
        request.getResponseHeaders().set("Content-Type", "text/event-stream; charset=utf-8");
        request.sendResponseHeaders(200, 0);
        try (OutputStream out = request.getResponseBody()) {
            for (long seen = 0; ; ) {
                OpenOrders.Snapshot now = open.after(seen);
                seen = now.changes();
                String json = JSON.writeValueAsString(now.open());
                out.write(("data: " + json + "\n\n").getBytes(StandardCharsets.UTF_8));
                out.flush();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
