package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.EventTypes;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.UnavailableException;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs each procedure that loses events on a store with consumers, a deadline, an erasure and a
 * continuous backup, and follows the printed instructions. The store must then work as before.
 */
@Timeout(value = 600, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class AfterLossTest {
    private static final int STREAMS = 24;
    private static final int CONSUMERS = 4;
    private static final int NODES = 4;
    private static final Pattern COMMAND = Pattern.compile("(?m)^  sierradb (.*)$");
    private static final Pattern ERASURE = Pattern.compile("(?m)\\b(EERASE .?person-.*)$");
    private static final Pattern RESTART =
            Pattern.compile("blocked: restart node ([\\d, ]+), which");

    enum Procedure {
        ACCEPT_LOSS,
        SALVAGE,
        EARLY_END,
        RECOVER_PARTITIONS,
        RECOVER,
        RECOVER_WITHOUT_IDENTITY
    }

    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());

    /** The payloads that each processor has handled, after the processor's number. */
    private final Set<String> processed = ConcurrentHashMap.newKeySet();

    private final Map<Integer, Subscription> processors = new HashMap<>();
    private @TempDir Path home;
    private RealCluster cluster;
    private int firstPort;
    private int port;

    @BeforeEach
    void prepare() {
        cluster = new RealCluster(home, NODES, 3);
        firstPort = TestPorts.forNodes(NODES);
        port = firstPort;
        cluster.clientPort = index -> firstPort + index;
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void store_isOrdinaryAgain(Procedure procedure) throws Exception {
        try (SierraClient application = loseEvents(procedure)) {
            cluster.startAll();
            takeOverBackup();
            Set<String> fresh = append("new", 4); // more than were lost
            for (int i = 0; i < STREAMS; i++) {
                call("ELATER +1s order-" + i + " Due due-" + i);
                fresh.add("due-" + i);
            }
            startProcessors(application, CONSUMERS / 2, CONSUMERS);
            requireDelivered(application, fresh);
            assertThat(call("ESUBS GROUPS").toString().contains("rewound"))
                    .isEqualTo(procedure.compareTo(Procedure.EARLY_END) >= 0);
            assertThat(call("ESUBS REWOUND").toString().contains("processor"))
                    .isEqualTo(procedure.compareTo(Procedure.EARLY_END) >= 0);
        }
        requireErased(port);
        assertThat(tool("backup target " + address()).exitCode()).isZero();
        assertThat(tool("restore target --dir copy").out()).contains("restored backup");
        try (RealServer copy = RealServer.with(cluster.store, home.resolve("copy"))) {
            requireErased(copy.address().getPort());
        }

        SierraClient.Builder pinned = SierraClient.builder().nodes("127.0.0.1:" + port);
        pinned.clusterId(call("HELLO 3").get("cluster_id").text()).connect().close();
        assertThatThrownBy(
                        pinned.clusterId(new UUID(0, 0).toString()).timeout(Duration.ofMillis(100))
                                ::connect)
                .isInstanceOf(UnavailableException.class);
        cluster.stop(0);
        port++;
        Set<String> last = append("last", 1);
        drain("g0", last);
    }

    /** Returns an application that keeps half of the processors running throughout. */
    private SierraClient loseEvents(Procedure procedure) throws Exception {
        SierraClient application;
        if (procedure.compareTo(Procedure.RECOVER_PARTITIONS) >= 0) {
            cluster.startAll();
            fill();
            cluster.stop(1);
            application = consumeDoomedEvents();
            assertThat(tool("backup target " + address()).exitCode()).isZero();
            for (int node : new int[] {2, 3}) {
                cluster.stop(node);
                discard(node);
            }
            recover(procedure);
            return application;
        }
        try (RealServer _ = singleNode()) {
            fill();
            application = consumeDoomedEvents();
            if (procedure == Procedure.SALVAGE) {
                assertThat(tool("backup only " + address()).exitCode()).isZero();
            }
        }
        corrupt(
                procedure == Procedure.SALVAGE ? "only" : "node0",
                "doomed-0-" + random.nextInt(STREAMS) + ".");
        switch (procedure) {
            case ACCEPT_LOSS -> follow("repair --accept-loss --dir node0");
            case SALVAGE -> {
                discard(0);
                follow("restore only --dir node0");
            }
            default -> {
                try (RealServer _ = singleNode()) {
                    assertThat(tool("backup target " + address()).err()).contains("lags");
                }
                discard(0);
                assertThat(tool("restore target --dir node0").err()).contains("ends early");
            }
        }
        return application;
    }

    private void recover(Procedure procedure) throws Exception {
        if (procedure != Procedure.RECOVER_PARTITIONS) {
            cluster.stop(0);
            discard(1);
            if (procedure == Procedure.RECOVER_WITHOUT_IDENTITY) {
                Files.delete(cluster.data(0).resolve("cluster.json"));
            }
            assertThat(tool("cluster recover --yes --dir node0").exitCode()).isZero();
            return;
        }
        cluster.start(1);
        for (int attempt = 0; ; attempt++) {
            CommandLineResult result =
                    tool("cluster recover-partitions --lost 2,3 --yes " + address());
            if (result.exitCode() == 0) {
                assertThat(call("ESUBS GROUPS").toString())
                        .as("before a majority of the nodes is back")
                        .contains("rewound");
                return;
            }
            assertThat(attempt).as("%s", result).isLessThan(200);
            Matcher blocked = RESTART.matcher(result.out());
            for (String node : blocked.find() ? blocked.group(1).split(", ", -1) : new String[0]) {
                cluster.stop(Integer.parseInt(node));
                cluster.start(Integer.parseInt(node));
            }
            Thread.sleep(200);
        }
    }

    private RealServer singleNode() throws IOException {
        return RealServer.with(
                cluster.store,
                cluster.data(0),
                settings ->
                        settings.address =
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    private void fill() throws Exception {
        append("early", 1);
        for (int i = 0; i < STREAMS; i++) {
            call("EAPPEND person-" + i + " Named secret");
            call("ELATER +1h order-" + i + " Due");
        }
        call("EERASE person-0 - +"); // the first erasure needs all nodes
        assertThat(tool("backup target --take-over " + address()).exitCode()).isZero();
    }

    private SierraClient consumeDoomedEvents() throws Exception {
        for (int i = 1; i < STREAMS; i++) {
            call("EERASE person-" + i + " - +");
        }
        assertThat(tool("backup target " + address()).exitCode()).isZero();
        Set<String> doomed = append("doomed", 2);
        SierraClient application = SierraClient.builder().nodes("127.0.0.1:" + port).connect();
        startProcessors(application, 0, CONSUMERS);
        requireDelivered(application, doomed);
        processors.values().forEach(Subscription::close);
        processors.values().forEach(Subscription::join);
        startProcessors(application, 0, CONSUMERS / 2);
        return application;
    }

    private void startProcessors(SierraClient application, int first, int end) {
        IntStream.range(first, end)
                .forEach(i ->
                        processors.put(
                                i,
                                application
                                        .store(EventTypes.raw())
                                        .processor("p" + i, 1)
                                        .forEach(each ->
                                                processed.add(
                                                        i
                                                                + new String(
                                                                        each.event().payload(),
                                                                        UTF_8)))));
    }

    /** Also follows the advice of a running processor that has lost all its checkpoints. */
    private boolean hasProcessed(SierraClient application, int number, Set<String> payloads) {
        Subscription processor = Objects.requireNonNull(processors.get(number));
        if (processor.state().status() == Subscription.Status.ENDED) {
            assertThat(number).isLessThan(CONSUMERS / 2);
            assertThat(
                            application
                                    .store(EventTypes.raw())
                                    .read("$processor-p" + number + "-1")
                                    .stream())
                    .as("the checkpoints of a stopped processor")
                    .isEmpty();
            assertThatThrownBy(processor::join).hasMessageContaining("Restart the application");
            processor.close();
            startProcessors(application, number, number + 1);
        }
        return payloads.stream().allMatch(each -> processed.contains(number + each));
    }

    private void requireErased(int serverPort) throws IOException {
        Path file = home.resolve(serverPort + ".jsonl");
        assertThat(
                        tool("export --address 127.0.0.1:" + serverPort + " --output " + file)
                                .exitCode())
                .isZero();
        assertThat(file).content().contains("new-").doesNotContain("secret");
    }

    private void takeOverBackup() throws Exception {
        CommandLineResult result = tool("backup target --take-over --yes " + address());
        assertThat(result.out()).as("%s", result).contains("recovery point");
        for (var erasure : ERASURE.matcher(result.out() + result.err()).results().toList()) {
            call(erasure.group(1).replace("\"", ""));
        }
    }

    private void requireDelivered(SierraClient application, Set<String> payloads) throws Exception {
        for (int i = 0; i < CONSUMERS; i++) {
            drain("g" + i, payloads);
            int number = i;
            RealCluster.await(
                    "processor " + i + " has handled all events",
                    () -> hasProcessed(application, number, payloads));
        }
    }

    private void drain(String group, Set<String> payloads) throws Exception {
        Set<String> missing = new HashSet<>(payloads);
        String poll = "EFEED GROUP " + group + " w BLOCK 500 ACK ";
        String token = "";
        for (int i = 0; i < 60 && !missing.isEmpty(); i++) {
            RespReply page = call(poll + token);
            page.events().forEach(event -> missing.remove(event.get("payload").text()));
            token = page.get("token").text();
        }
        assertThat(missing).as("the events that %s has skipped", group).isEmpty();
        call(poll + token + " LEAVE");
    }

    private Set<String> append(String name, int rounds) throws Exception {
        Set<String> payloads = new HashSet<>();
        for (int i = 0; i < rounds * STREAMS; i++) {
            String payload = name + "-" + i / STREAMS + "-" + i % STREAMS + ".";
            call("EAPPEND order-" + i % STREAMS + " Placed " + payload);
            payloads.add(payload);
        }
        return payloads;
    }

    /** Repeats a command during elections. */
    private RespReply call(String line) throws Exception {
        try (RespClient client =
                new RespClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            client.call("HELLO", "3");
            for (int attempt = 0; ; attempt++) {
                RespReply reply = RespReply.parse(client.call(line.split(" ", -1)));
                if (!reply.isError()) {
                    return reply;
                }
                assertThat(reply.text())
                        .as(line)
                        .matches("(TRYAGAIN|CLUSTERDOWN|TIMEOUT|INVALIDARG .*until) .*");
                assertThat(attempt).as("%s: %s", line, reply).isLessThan(300);
                Thread.sleep(100);
            }
        }
    }

    private String address() {
        return "--address 127.0.0.1:" + port;
    }

    private CommandLineResult tool(String line) {
        return CommandLineResult.of(home, line.split(" ", -1));
    }

    /** Runs a command, and then the last command that it suggests. */
    private void follow(String line) {
        CommandLineResult result = tool(line.startsWith("repair") ? line + " --yes" : line);
        if (result.exitCode() != 0) {
            List<String> advice =
                    COMMAND.matcher(result.err()).results().map(each -> each.group(1)).toList();
            assertThat(advice).as("%s", result).isNotEmpty().doesNotContain(line);
            follow(advice.getLast());
        }
    }

    private void discard(int node) throws IOException {
        Files.move(cluster.data(node), home.resolve("lost" + node));
    }

    private void corrupt(String directory, String text) throws IOException {
        try (Stream<Path> files = Files.walk(home.resolve(directory))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String contents = Files.readString(file, ISO_8859_1);
                if (contents.contains(text)) {
                    Files.writeString(
                            file, contents.replace(text, "?" + text.substring(1)), ISO_8859_1);
                }
            }
        }
    }
}
