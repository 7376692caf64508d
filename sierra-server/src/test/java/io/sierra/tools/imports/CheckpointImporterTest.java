package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.EventTypes;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how import translates the checkpoints of consumer groups and processors. */
@IntegrationTest
final class CheckpointImporterTest {
    private static final int PARTITIONS = 32;

    /** The tag puts this stream in the same partition as {@link #ORDER}. */
    private static final String PROCESSOR = "$processor-größe-{a}-1";

    private static final String ORDER = "order-{a}";

    @TempDir private Path directory;
    private Path file;
    private RealServer server = new RealServer();

    CheckpointImporterTest() throws IOException {}

    @BeforeEach
    void chooseFile() {
        file = directory.resolve("events.jsonl");
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private CommandLineResult run(String command, String... options) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.add("--address=127.0.0.1:" + server.address().getPort());
        arguments.addAll(List.of(options));
        arguments.add(command.equals("export") ? "--output=" + file : file.toString());
        return CommandLineResult.of(directory, arguments.toArray(new String[0]));
    }

    private void exportAndResetServer() throws IOException {
        assertThat(run("export").exitCode()).isZero();
        server.close();
        server = new RealServer();
    }

    private RespReply ask(String... command) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            client.call("HELLO", "3");
            String[] bytes =
                    Stream.of(command)
                            .map(word -> new String(word.getBytes(UTF_8), ISO_8859_1))
                            .toArray(String[]::new);
            return RespReply.parse(client.call(bytes));
        }
    }

    /** Appends an event; returns its id. */
    private String append(String stream, String name, String payload) throws IOException {
        return ask("EAPPEND", stream, name, "PAYLOAD", payload).get("event_id").text();
    }

    private void appendState(String stream, String name, String payload) {
        server.appendUnchecked(stream, StreamId.of(stream).defaultPartitionKey(), name, payload);
    }

    private List<String> states(String stream) throws IOException {
        return ask("ESCAN", stream, "-", "+").events().stream()
                .map(event -> RespClient.textOf(event.get("payload").text()))
                .toList();
    }

    @Test
    void groupWithStoredChanges_isUnfinished_andItsRecordsAreNotReportedAsForged()
            throws IOException {
        for (String stream : List.of("a", "b", "c")) {
            append(stream, "Placed", "");
        }
        RespReply page = ask("EFEED", "GROUP", "g", "w", "ACK", "", "COUNT", "1");
        while (!page.events().isEmpty()) {
            RespReply event = page.events().getFirst();
            page =
                    ask(
                            "EFEED",
                            "GROUP",
                            "g",
                            "w",
                            "ACK",
                            page.get("token").text(),
                            "COUNT",
                            "1",
                            "REJECT",
                            event.get("partition_id").text(),
                            event.get("partition_sequence").text(),
                            "bad",
                            "PARK");
        }
        exportAndResetServer();

        assertThat(run("import").err()).contains("unprocessed events");
        CommandLineResult run = run("import", "--unfinished=START");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err() + run.out()).doesNotContain("system streams");
        assertThat(states("$group-g")).hasSize(1);
    }

    @Test
    void group_isUnfinished_ifItStillNeedsEventsThatTheExportHides() throws IOException {
        append("cart-1", "CheckedOut", "");
        ask("ETRIM", "cart-1", "ALL");
        ask("EFEED", "GROUP", "behind", "w", "NAMES", "1", "CheckedOut", "LEAVE");
        ask("EFEED", "GROUP", "unconcerned", "w", "NAMES", "1", "Paid", "LEAVE");
        append("cart-2", "CheckedOut", "");
        ask("ETRIM", "cart-2", "ALL", "FORCE");
        ask("EFEED", "GROUP", "later", "w", "NAMES", "1", "CheckedOut", "LEAVE");
        exportAndResetServer();

        assertThat(run("import", "--renumber").err())
                .contains("unprocessed events", "$group-behind", "CheckedOut (trimmed)")
                .doesNotContain("$group-unconcerned", "$group-later");
        assertThat(run("import", "--renumber", "--unfinished=END").exitCode()).isZero();
    }

    @Test
    void startOfAKafkaConnector_isNeitherACheckpointNorAnUnprocessedEvent() throws IOException {
        String connector = "$processor-kafka-connect-orders";
        append(PROCESSOR, "ProcessorChanged", "position.9=0");
        append(connector, "ConnectorStarted", "1");
        exportAndResetServer();

        CommandLineResult run = run("import");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(states(connector)).containsExactly("1");
    }

    @Test
    void processorWhoseFilterExcludesRemainingEvents_countsAsCaughtUp() throws IOException {
        append(PROCESSOR, "ProcessorChanged", "position.9=0\nselections=r\\n* Paid\\:1");
        append(ORDER, "Placed", "");
        exportAndResetServer();
        CommandLineResult run = run("import");
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(states(PROCESSOR).getLast()).contains("selections=r");
    }

    @Test
    void caughtUpProcessor_resumesAfterImport_andKeepsParkedEvents() throws IOException {
        append(PROCESSOR, "ProcessorChanged", "position.9=0");
        String order = append(ORDER, "Placed", "");
        long partition = ask("EGET", order).get("partition_id").number();
        String parked = "parked.%d.%d=%s\\n%s\\n" + ORDER;
        String old =
                "position.%d=2\nrewound.9=5\n".formatted(partition)
                        + parked.formatted(partition, 1, order, "x.NoException\\: ann@example.com");
        String state = append(PROCESSOR, "ProcessorChanged", old);
        ask("EERASE", PROCESSOR, "-", "+");
        exportAndResetServer();
        // Simulate an earlier release, which imported the checkpoint unchanged.
        ask("EAPPEND", PROCESSOR, "ProcessorChanged", "PAYLOAD", old, "EVENT_ID", state);

        for (int i = 0; i < 2; i++) {
            CommandLineResult run = run("import", "--erase");
            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(run.err()).contains("imported the consumer checkpoints in " + PROCESSOR);
        }
        String moved = states(PROCESSOR).getLast();
        assertThat(moved.lines())
                .hasSize(PARTITIONS + 1)
                .contains("position.%d=2".formatted(partition))
                .contains(parked.formatted(partition, 1, order, "x.NoException"));
    }

    @Test
    void processorStart_isTranslated() throws IOException {
        int partition = appendProcessorThatStartsAfterOneOrder();
        exportAndResetServer();
        append("other-{a}", "Unrelated", "");

        CommandLineResult run = run("import", "--unfinished=END");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(states(PROCESSOR).getLast().lines())
                .contains(startNote(partition, 2), "position.%d=3".formatted(partition));
    }

    @Test
    void processorStart_staysWhenALaterImportAddsEvents() throws IOException {
        int partition = appendProcessorThatStartsAfterOneOrder();
        append(ORDER, "Shipped", "");
        exportAndResetServer();
        append("other-{a}", "Unrelated", "");
        List<String> lines = Files.readAllLines(file);

        for (String omitted : List.of(".*Shipped.*", ".*(Placed|Paid).*")) {
            Files.write(file, lines.stream().filter(line -> !line.matches(omitted)).toList());
            CommandLineResult run = run("import", "--unfinished=END");
            assertThat(run.exitCode()).as(run.err()).isZero();
        }

        assertThat(states(PROCESSOR))
                .hasSize(2)
                .allMatch(state -> state.contains(startNote(partition, 2)));
    }

    /** Returns the partition of the events. */
    private int appendProcessorThatStartsAfterOneOrder() throws IOException {
        int partition = (int) ask("EGET", append(ORDER, "Placed", "")).get("partition_id").number();
        append(ORDER, "Paid", "");
        appendState(PROCESSOR, "ProcessorChanged", startNote(partition, 1));
        return partition;
    }

    private static String startNote(int partition, long sequence) {
        List<String> start = new ArrayList<>(Collections.nCopies(PARTITIONS, "0"));
        start.set(partition, Long.toString(sequence));
        return "note.start=" + String.join(",", start);
    }

    @Test
    void javaProcessor_continuesInAStoreWithOtherSequences() throws Exception {
        append(ORDER, "Placed", "");
        assertThat(nextEventOfProcessor()).isEqualTo("Placed");
        exportAndResetServer();
        append("other-{a}", "Unrelated", "");

        CommandLineResult run = run("import");
        append(ORDER, "Paid", "");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(nextEventOfProcessor()).isEqualTo("Paid");
    }

    private String nextEventOfProcessor() throws Exception {
        CompletableFuture<String> name = new CompletableFuture<>();
        try (SierraClient client =
                        SierraClient.builder()
                                .nodes("127.0.0.1:" + server.address().getPort())
                                .connect();
                Subscription processor =
                        client.store(EventTypes.raw())
                                .processor("mails", 1)
                                .streamsWithPrefix("order-")
                                .forEach(event -> name.complete(event.event().name()))) {
            assertThat(name)
                    .as(() -> processor.state().toString())
                    .succeedsWithin(Duration.ofSeconds(30));
            return name.join();
        }
    }

    @Test
    void consumerWithUnprocessedEvents_requiresUnfinishedOption() throws IOException {
        String order = append(ORDER, "Placed", "");
        long partition = ask("EGET", order).get("partition_id").number();
        append(PROCESSOR, "ProcessorChanged", "position.%d=0".formatted(partition));
        exportAndResetServer();

        CommandLineResult rejected = run("import");
        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected.err())
                .contains(PROCESSOR + " (up to 1 events: Placed)", "--unfinished=START");
        assertThat(states(ORDER)).as("nothing is stored before").isEmpty();

        String position = "position.%d=".formatted(partition);
        assertThat(run("import", "--unfinished=END").exitCode()).isZero();
        assertThat(states(PROCESSOR).getLast().lines()).contains(position + 1);
        assertThat(run("import", "--unfinished=START").exitCode()).isZero();
        assertThat(states(PROCESSOR).getLast().lines()).contains(position + 0);

        append(PROCESSOR, "ProcessorChanged", "used");
        CommandLineResult again = run("import");
        assertThat(again.exitCode()).as(again.err()).isZero();
        assertThat(again.err())
                .contains(PROCESSOR + " already has checkpoints in this store, which are kept");
        assertThat(states(PROCESSOR)).endsWith("used");
    }

    @Test
    void rolledBackGroup_keepsTheEventsOfItsNewerFilter() throws IOException {
        String older = "EFEED GROUP g w NAMES 1 Placed";
        String newer = "EFEED GROUP g w NAMES 2 Placed Paid FILTERVERSION 1";
        ask(newer.split(" "));
        append(ORDER, "Paid", "");
        append(ORDER, "Placed", "");
        pollAndAcknowledge(older);
        exportAndResetServer();

        CommandLineResult run = run("import", "--unfinished=START");
        assertThat(run.exitCode()).as(run.err()).isZero();
        pollAndAcknowledge(older);

        assertThat(ask(newer.split(" ")).events())
                .extracting(event -> event.get("event_name").text())
                .containsExactly("Paid");
    }

    private void pollAndAcknowledge(String poll) throws IOException {
        String token = ask(poll.split(" ")).get("token").text();
        // The member stays on this node, so the next filter's join stores its progress.
        assertThat(ask((poll + " ACK " + token).split(" ")).events()).isEmpty();
    }

    /** A group counts as caught up if its filter excludes all unprocessed events. */
    @Test
    void caughtUpGroup_resumesAfterImportedEvents() throws IOException {
        append("{a}", "Other", "");
        ConsumerGroup group =
                new ConsumerGroup(
                        new GroupFilter(List.of("Placed"), "order-"),
                        /* generation= */ 3,
                        List.of(),
                        List.of(new GroupPartitionState(7, null)));
        String state = new String(GroupStateCodec.write(group), UTF_8);
        appendState("$group-größe", "GroupChanged", state);
        appendState("$group-deleted", "GroupChanged", state);
        appendState("$group-deleted", "GroupDeleted", "");
        append(ORDER, "Viewed", "");
        append("user-{a}", "Placed", "");
        exportAndResetServer();

        CommandLineResult run = run("import");
        assertThat(run.exitCode()).as(run.err()).isZero();
        RespReply groups = ask("ESUBS", "GROUPS");
        assertThat(groups.elements()).hasSize(1);
        assertThat(RespClient.textOf(groups.elements().getFirst().get("group").text()))
                .isEqualTo("größe");
        assertThat(groups.elements().getFirst().get("lag").number())
                .as("only the event with the positions")
                .isLessThanOrEqualTo(1);

        append(ORDER, "Placed", "");
        exportAndResetServer();
        assertThat(run("import").err()).contains("$group-größe (up to 1 events: Placed)");
    }
}
