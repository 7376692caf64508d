package io.sierra.releases;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.releases.Expected.Group;
import io.sierra.releases.Release.Feature;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the consumers of an archive, and remembers where they have stopped. */
final class ConsumerWorkload {
    static final String MEMBER = "worker";
    static final String JOBS = "jobs";
    static final String JOBS_GROUP = "workers";

    /** The number of entries of {@link #JOBS} that its group has not received. */
    static final int UNREAD_JOBS = 2;

    private static final String ORDERS = "order-";

    /** How the member of a group rejects the first event of each of these streams. */
    private static final Map<String, List<String>> REJECTIONS =
            Map.of(
                    "invoice-parked", List.of("PARK"),
                    "invoice-retried", List.of("PARK"),
                    "invoice-delayed", List.of("DELAY", "5000"));

    private final Release release;
    private final InetSocketAddress address;
    private final List<Group> groups = new ArrayList<>();
    private String feedToken = "";
    private List<String> pendingEntries = List.of();

    ConsumerWorkload(Release release, InetSocketAddress address) {
        this.release = release;
        this.address = address;
    }

    /** Runs each kind of consumer until it has handled all orders, or has failed as planned. */
    void run(int orderCount) throws Exception {
        try (JsonConnection server = new JsonConnection(address)) {
            if (release.has(Feature.GROUPS)) {
                subscribeToOrders(server, orderCount);
            }
            if (release.has(Feature.FEED)) {
                pollOrders(server, orderCount);
            }
            if (release.has(Feature.DELIVERY_LIMITS)) {
                exceedDeliveryLimit(server);
            }
            if (release.has(Feature.REJECTIONS)) {
                rejectInvoices(server);
            }
            if (release.has(Feature.STREAM_GROUPS)) {
                leavePendingEntries(server);
            }
        }
    }

    /** Returns the groups, given the orders that were appended after {@link #run}. */
    List<Group> groups(List<String> unreadOrders) {
        return groups.stream()
                .map(group -> group.prefix().equals(ORDERS) ? with(group, unreadOrders) : group)
                .toList();
    }

    String feedToken() {
        return feedToken;
    }

    List<String> pendingEntries() {
        return pendingEntries;
    }

    private void subscribeToOrders(JsonConnection server, int orderCount) throws Exception {
        try (JsonConnection member = new JsonConnection(address)) {
            subscribe(member, "subscribed", ORDERS);
            for (int i = 0; i < orderCount; i++) {
                JsonNode message = member.nextMessage();
                server.call("EACK", message.get(1).asText(), message.get(2).asLong());
            }
        }
        groups.add(new Group("subscribed", ORDERS, "", List.of(), List.of()));
    }

    private void pollOrders(JsonConnection server, int orderCount) throws Exception {
        for (int received = 0; received < orderCount; ) {
            JsonNode page = server.call("EFEED", "AFTER", feedToken, "STREAMPREFIX", ORDERS);
            received += page.get("events").size();
            feedToken = page.get("token").asText();
        }
        String token = "";
        for (int received = 0; received < orderCount; ) {
            JsonNode page = poll(server, "polled", ORDERS, token, List.of());
            received += page.get("events").size();
            token = page.get("token").asText();
        }
        poll(server, "polled", ORDERS, token, List.of("LEAVE"));
        groups.add(new Group("polled", ORDERS, token, List.of(), List.of()));
    }

    /** Parks a stream by letting two members end with its first event. */
    private void exceedDeliveryLimit(JsonConnection server) throws Exception {
        server.call("EAPPEND", "poison-1", "Poisoned");
        for (int delivery = 0; delivery < 2; delivery++) {
            try (JsonConnection member = new JsonConnection(address)) {
                subscribe(member, "poisoned", "poison-");
                member.nextMessage();
                server.callOnceEnabled("EGROUP", "poisoned", "MAXDELIVERIES", 2);
            }
        }
        try (JsonConnection member = new JsonConnection(address)) {
            subscribe(member, "poisoned", "poison-");
            Await.until(
                    "the stream is parked",
                    () -> !Queries.parkedEvents(server, "poisoned").isEmpty());
        }
        server.call("EAPPEND", "poison-1", "Blocked");
        server.call("EAPPEND", "poison-2", "Harmless");
        List<String> parked = List.of("poison-1@0", "poison-1@1");
        groups.add(new Group("poisoned", "poison-", "", List.of("poison-2@0"), parked));
    }

    /** Leaves a parked, a delayed, a retried and an acknowledged stream. */
    private void rejectInvoices(JsonConnection server) throws Exception {
        for (String stream : REJECTIONS.keySet()) {
            server.call("EAPPEND", stream, "Sent");
        }
        server.call("EAPPEND", "invoice-paid", "Sent");
        String token = "";
        List<Object> options = new ArrayList<>();
        for (int received = 0; received <= REJECTIONS.size(); ) {
            JsonNode page = poll(server, "rejected", "invoice-", token, options);
            received += page.get("events").size();
            token = page.get("token").asText();
            options = rejectionsOf(page);
        }
        options.add("LEAVE");
        poll(server, "rejected", "invoice-", token, options);
        for (String stream : REJECTIONS.keySet()) {
            server.call("EAPPEND", stream, "Reminded");
        }
        server.call("EGROUP", "rejected", "RETRY", "invoice-retried");
        List<String> unread =
                List.of(
                        "invoice-delayed@0",
                        "invoice-delayed@1",
                        "invoice-retried@0",
                        "invoice-retried@1");
        List<String> parked = List.of("invoice-parked@0", "invoice-parked@1");
        groups.add(new Group("rejected", "invoice-", token, unread, parked));
    }

    private static List<Object> rejectionsOf(JsonNode page) {
        List<Object> options = new ArrayList<>();
        for (JsonNode event : page.get("events")) {
            List<String> mode = REJECTIONS.get(event.get("stream_id").asText());
            if (mode != null) {
                options.add("REJECT");
                options.add(event.get("partition_id").asLong());
                options.add(event.get("partition_sequence").asLong());
                options.add("unknown customer");
                options.addAll(mode);
            }
        }
        return options;
    }

    /** Delivers three entries of a Redis stream, and acknowledges the first. */
    private void leavePendingEntries(JsonConnection server) throws Exception {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 3 + UNREAD_JOBS; i++) {
            ids.add(server.call("XADD", JOBS, "*", "number", i).asText());
        }
        server.callOnceEnabled("XGROUP", "CREATE", JOBS, JOBS_GROUP, 0);
        server.call("XREADGROUP", "GROUP", JOBS_GROUP, MEMBER, "COUNT", 3, "STREAMS", JOBS, ">");
        server.call("XACK", JOBS, JOBS_GROUP, ids.getFirst());
        server.call("XCLAIM", JOBS, JOBS_GROUP, "successor", 0, ids.getLast(), ids.get(1));
        pendingEntries = Queries.pendingEntries(server, JOBS, JOBS_GROUP);
    }

    /** Polls as the member of a group, and acknowledges the page of the token. */
    static JsonNode poll(
            JsonConnection server, String group, String prefix, String token, List<Object> options)
            throws Exception {
        List<Object> words = new ArrayList<>(List.of("EFEED", "GROUP", group, MEMBER));
        words.addAll(List.of("ACK", token));
        words.addAll(options);
        words.addAll(List.of("STREAMPREFIX", prefix, "BLOCK", 50));
        return server.call(words.toArray());
    }

    private static void subscribe(JsonConnection member, String group, String prefix)
            throws Exception {
        member.call("EPSUB", "*", "FROM", 0, "WITH", "STREAMPREFIX", prefix, "GROUP", group);
    }

    private static Group with(Group group, List<String> unread) {
        return new Group(group.name(), group.prefix(), group.token(), unread, group.parked());
    }
}
