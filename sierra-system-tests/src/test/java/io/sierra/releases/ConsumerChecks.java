package io.sierra.releases;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.client.ParkedEvents;
import io.sierra.releases.Expected.Group;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;

/** Checks that the consumers of an archive continue without repeating or skipping an event. */
final class ConsumerChecks {
    private final JsonConnection server;
    private final Expected expected;

    ConsumerChecks(JsonConnection server, Expected expected) {
        this.server = server;
        this.expected = expected;
    }

    void checkFeedToken() throws Exception {
        checkPages(
                expected.feedToken(),
                expected.unreadOrders(),
                token -> server.call("EFEED", "AFTER", token, "STREAMPREFIX", "order-"));
    }

    void checkGroups() throws Exception {
        for (Group group : expected.groups()) {
            Feed feed =
                    token ->
                            ConsumerWorkload.poll(
                                    server, group.name(), group.prefix(), token, List.of());
            String token = checkPages(group.token(), group.unread(), feed);
            if (!group.parked().isEmpty()) {
                assertThat(Queries.parkedEvents(server, group.name()))
                        .containsExactly(group.parked().getFirst());
                server.call("EGROUP", group.name(), "RETRY");
                checkPages(token, group.parked(), feed);
            }
        }
    }

    void checkStreamGroup() throws Exception {
        String stream = ConsumerWorkload.JOBS;
        String group = ConsumerWorkload.JOBS_GROUP;
        assertThat(Queries.pendingEntries(server, stream, group))
                .isEqualTo(expected.pendingEntries());

        JsonNode unread = server.call("XREADGROUP", "GROUP", group, "new", "STREAMS", stream, ">");
        assertThat(unread.get(stream)).hasSize(ConsumerWorkload.UNREAD_JOBS);
    }

    void checkProcessors(String address, Path clients) throws Exception {
        String parkedStream = ProcessorProgram.PARKED_STREAM;
        List<String> orders = allOrders();
        List<String> unparked = orders.stream().filter(n -> !n.startsWith(parkedStream)).toList();
        try (ProcessorProgram program = ProcessorProgram.resume(address, clients)) {
            checkHandled(expected.unreadOrders(), program::handledWithFiles);
            checkHandled(expected.unreadOrders(), program::handledWithStream);
            checkHandled(unparked, program::handledWithSql);

            assertThat(program.parked().list())
                    .extracting(ParkedEvents.Entry::stream)
                    .containsOnly(parkedStream);
            program.parked().retry(parkedStream);
            checkHandled(orders, program::handledWithSql);
        }
    }

    void checkConnector(String address, Path clients) throws Exception {
        List<String> unread = expected.unreadOrders();
        assertSameEvents(unread, ConnectorProgram.resume(address, clients, unread.size()));
    }

    void checkPythonReadModel(String address, Path clients) throws Exception {
        assertSameEvents(allOrders(), PythonProgram.run(Path.of(".."), address, clients));
    }

    private List<String> allOrders() {
        return expected.events().stream()
                .map(Queries::nameOf)
                .filter(name -> name.startsWith("order-"))
                .toList();
    }

    private interface Feed {
        JsonNode pageAfter(String token) throws Exception;
    }

    /** Reads a feed to its end, which must deliver exactly these events. Returns the last token. */
    private static String checkPages(String firstToken, List<String> events, Feed feed)
            throws Exception {
        List<String> tokens = new ArrayList<>(List.of(firstToken));
        List<String> received = new ArrayList<>();
        Await.until(
                "the feed has delivered " + events,
                () -> {
                    JsonNode page = feed.pageAfter(tokens.getLast());
                    tokens.add(page.get("token").asText());
                    page.get("events").forEach(event -> received.add(Queries.nameOf(event)));
                    return received.size() >= events.size() && page.get("caught_up").asBoolean();
                });
        assertSameEvents(events, received);
        return tokens.getLast();
    }

    private static void checkHandled(List<String> events, Callable<List<String>> handled)
            throws Exception {
        Await.until("a processor has handled " + events, () -> handled.call().containsAll(events));
        assertSameEvents(events, handled.call());
    }

    /** Compares the events and their order within each stream. */
    private static void assertSameEvents(List<String> events, List<String> received) {
        Comparator<String> byStream = Comparator.comparing(n -> n.substring(0, n.indexOf('@')));
        assertThat(received.stream().sorted(byStream))
                .containsExactlyElementsOf(events.stream().sorted(byStream).toList());
    }
}
