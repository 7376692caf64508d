package io.sierra.tools.store;

import static io.sierra.tools.store.RestoreConsumerModel.PARTITIONS;
import static io.sierra.tools.store.RestoreConsumerModel.attempt;
import static io.sierra.tools.store.RestoreConsumerModel.call;
import static io.sierra.tools.store.RestoreConsumerModel.sequenceOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.tools.store.RestoreConsumerModel.Event;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the jumps that a restore leaves in the sequences, and what consumers see of them. */
@IntegrationTest
final class RestoredConsumersTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(PARTITIONS, 2).withSegmentSizeBytes(1 << 20);

    /** Each command has a consumer in partition 0, whose last events the restore discards. */
    private static final int DIVERGED_CONSUMERS = RestoreConsumerModel.Command.values().length;

    private final RestoreConsumerModel model = new RestoreConsumerModel();
    private @TempDir Path home;

    private record Backup(String target, List<Event> events) {}

    private interface Session {
        void run(RespClient client, String address) throws IOException;
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 2);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @SystemTest
    @MethodSource("seeds")
    void consumer_divergesExactlyIfItHasReadADiscardedEvent(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<Backup> backups = new ArrayList<>();
        for (int round = 0; round < 7; round++) {
            String directory = "data" + round;
            if (round > 0) {
                restore(backups.get(random.nextInt(backups.size())), directory);
            }
            serve(
                    directory,
                    (client, address) -> {
                        for (int step = 0; step < 3; step++) {
                            model.checkSome(client, random);
                            model.checkCounts(client);
                            for (int i = random.nextInt(4); i > 0; i--) {
                                model.append(client, random.nextInt(PARTITIONS));
                            }
                            if (step == 1) {
                                String source =
                                        random.nextBoolean()
                                                ? "--dir " + directory
                                                : "--address " + address;
                                backups.add(backUp("target" + backups.size(), source));
                                model.addConsumers(client);
                            }
                        }
                        var _ = model.checkAll(client);
                    });
            assertThat(run("verify --dir " + directory)).doesNotContain("loss");
        }
    }

    /** With a constant jump, both restores would assign the same sequences. */
    @Test
    void secondRestoreOfOnePoint_coversTheEventsOfTheFirst() throws IOException {
        Backup backup = backUpAndDiscardEvents();
        restore(backup, "first");
        serve(
                "first",
                (client, _) -> {
                    model.append(client, 0);
                    model.addConsumers(client);
                });
        restore(backup, "second");

        serve(
                "second",
                (client, _) -> {
                    appendToPartitionZero(client, 3);
                    assertThat(model.checkAll(client)).isEqualTo(2 * DIVERGED_CONSUMERS);
                });
    }

    /** Before the jump, the tombstone would take the sequence of the consumer's last event. */
    @Test
    void tombstoneOfARestore_followsTheJump() throws IOException {
        serve(
                "old",
                (client, address) -> {
                    call(client, "EAPPEND", "person", "Named", "PAYLOAD", "secret");
                    run("backup target --address " + address);
                    call(client, "EERASE", "person", "-", "+");
                    run("backup target --address " + address);
                });
        String first = run("backup --list target").split(" ", -1)[0];
        run("restore target --dir new --backup " + first);

        serve(
                "new",
                (client, _) -> {
                    long id =
                            call(client, "ESCAN", "person", "-", "+")
                                    .events()
                                    .getFirst()
                                    .get("partition_id")
                                    .number();
                    List<RespReply> events = call(client, "EPSCAN", id, "-", "+").events();
                    assertThat(events).hasSize(2);
                    assertThat(sequenceOf(events.getLast())).isGreaterThan(SequenceJump.MIN_LENGTH);
                    assertThat(attempt(client, "EPREAD", "PARTITIONS", id, 2).text())
                            .startsWith(
                                    "DIVERGED partition=%d restored_end=1 start=2: ".formatted(id));
                });
    }

    @Test
    void startBeyondTheEnd_diverges_unlessItAppliesToSeveralPartitions() throws IOException {
        serve(
                "old",
                (client, address) -> {
                    call(client, "EAPPEND", "order", "Placed");
                    run("backup target --address " + address);
                    assertThat(call(client, "EREAD", "STREAMS", "order", 2).isNull()).isTrue();
                });
        run("restore target --dir new");

        serve(
                "new",
                (client, _) -> {
                    for (String line :
                            List.of(
                                    "EREAD STREAMS order 2",
                                    "ESUB order FROM 2",
                                    "SUBSCRIBE sierra:stream:order?from=2")) {
                        assertThat(attempt(client, (Object[]) line.split(" ", -1)).text())
                                .matches(
                                        "DIVERGED partition=\\d stream_end=1 start=2: .* stream"
                                                + " order");
                    }
                    long beyond = 9 * SequenceJump.MIN_LENGTH * 100;
                    assertThat(attempt(client, "EPREAD", "PARTITIONS", 0, beyond).text())
                            .startsWith("DIVERGED partition=0 ");
                    assertThat(attempt(client, "EPSUB", "*", "FROM", "MAP", "1=5").text())
                            .startsWith("DIVERGED partition=1 ");
                    assertThat(call(client, "EREAD", "STREAMS", "order", 1).isNull()).isTrue();
                    call(client, "EPSUB", "*", "FROM", 5);
                });
    }

    @Test
    void keepSequences_omitsTheJump() throws IOException {
        Backup backup = backUpAndDiscardEvents();

        assertThat(run("restore %s --dir new --keep-sequences".formatted(backup.target)))
                .contains("silently skip new events");

        model.restore(backup.events);
        serve(
                "new",
                (client, _) -> {
                    long last = call(client, "EPSEQ", 0).number();
                    assertThat(call(client, "EPREAD", "PARTITIONS", 0, last + 2).isNull()).isTrue();
                    model.append(client, 0);
                    assertThat(call(client, "EPSEQ", 0).number()).isEqualTo(last + 1);
                });
    }

    @Test
    void consumerGroup_continuesBehindTheJump() throws IOException {
        serve(
                "old",
                (client, address) -> {
                    model.append(client, 0);
                    assertThat(drainGroup(client)).hasSize(1);
                    run("backup target --address " + address);
                    model.append(client, 0);
                    assertThat(drainGroup(client)).hasSize(1);
                });
        run("restore target --dir new");

        serve(
                "new",
                (client, _) -> {
                    assertThat(lagOfGroup(client)).isZero();
                    appendToPartitionZero(client, 2);
                    assertThat(lagOfGroup(client)).isEqualTo(2);
                    assertThat(drainGroup(client)).containsExactly("event-2", "event-3");
                    assertThat(lagOfGroup(client)).isZero();
                });
    }

    @Test
    void completeSubscription_findsNoGapAtTheJump() throws IOException {
        restore(backUpAndDiscardEvents(), "new");
        serve(
                "new",
                (client, _) -> {
                    appendToPartitionZero(client, 2);
                    call(
                            client,
                            "EPSUB",
                            "*",
                            "FROM",
                            0,
                            "WITH",
                            "CAUGHTUP",
                            "COMPLETE",
                            "HISTORY");
                    List<RespReply> push = RespReply.read(client).elements();
                    while (List.of("subscribe", "message").contains(push.getFirst().text())) {
                        push = RespReply.read(client).elements();
                    }
                    assertThat(push.getFirst().text()).as("%s", push).isEqualTo("caughtup");
                });
    }

    private static List<String> drainGroup(RespClient client) throws IOException {
        RespReply page = call(client, "EFEED", "GROUP", "g", "w", "BLOCK", 30_000, "COMPLETE");
        assertThat(page.get("expired").bool()).isFalse();
        call(client, "EFEED", "GROUP", "g", "w", "ACK", page.get("token").text(), "LEAVE");
        return page.events().stream().map(event -> event.get("payload").text()).toList();
    }

    private static long lagOfGroup(RespClient client) throws IOException {
        return call(client, "ESUBS", "GROUPS").elements().getFirst().get("lag").number();
    }

    @Test
    void tools_countNoJump() throws IOException {
        restore(backUpAndDiscardEvents(), "new");
        serve(
                "new",
                (client, address) -> {
                    model.append(client, 0);
                    run(
                            "export -o %s --address %s"
                                    .formatted(home.resolve("export.jsonl"), address));
                });

        assertThat(Files.readAllLines(home.resolve("export.jsonl"))).hasSize(4);
        assertThat(run("stats --dir new")).contains(" 4 events, 2 streams, ");
        assertThat(run("verify --dir new")).contains(" 4 events, 2 streams, ");
        assertThat(run("dump --dir new --bucket 0")).contains("jump of a restore");
    }

    @Test
    void backupWithDiscardedEvents_rejectsTheRestoredStore() throws IOException {
        serve("old", (client, _) -> model.append(client, 0));
        run("backup files --dir old");
        run("restore files --dir new");
        serve("old", (client, _) -> model.append(client, 0));
        run("backup files --dir old");
        serve("new", (client, _) -> appendToPartitionZero(client, 3));

        CommandLineResult result = CommandLineResult.of(home, "backup", "files", "--dir", "new");

        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains("the store lacks events");
    }

    @Test
    void jump_survivesAFold() throws IOException {
        restore(backUpAndDiscardEvents(), "first");
        serve(
                "first",
                (client, address) -> {
                    String backup = "backup folded --fold-bytes 1 --address " + address;
                    assertThat(run(backup + " --take-over --yes --keep-days 1"))
                            .contains(": 3 events");
                    model.append(client, 0);
                    assertThat(run(backup)).contains(": 4 events in ");
                });
        restore(new Backup("folded", model.history()), "second");

        serve("second", (client, _) -> checkRestored(client));
    }

    /** Without a clone, the nodes replicate the logs, and some nodes have no replica. */
    @ParameterizedTest
    @SystemTest
    @ValueSource(booleans = {true, false})
    void jump_reachesEveryNode(boolean clones) throws Exception {
        restore(backUpAndDiscardEvents(), "node0");
        sealFirstSegment("node0");
        int nodes = clones ? 3 : 4;
        try (RealCluster cluster = new RealCluster(home, nodes, 3)) {
            cluster.store = STORE;
            if (clones) {
                cloneFirstNode(cluster);
            }
            cluster.startAll();

            for (int node = 0; node < nodes; node++) {
                try (RespClient client = cluster.connect(node)) {
                    call(client, "HELLO", 3);
                    checkRestored(client);
                }
                try (Stream<Path> files = Files.list(cluster.data(node))) {
                    assertThat(files.map(file -> String.valueOf(file.getFileName())))
                            .noneMatch(name -> name.startsWith("gap-"));
                }
            }
            assertThat(Files.exists(cluster.data(2).resolve("clone-id"))).isEqualTo(clones);
        }
    }

    private static void cloneFirstNode(RealCluster cluster) throws Exception {
        cluster.cloning = new CloneOptions(/* isEnabled= */ true, _ -> null);
        AtomicInteger clones = new AtomicInteger();
        for (int node = 0; node < 3; node++) {
            cluster.start(node);
            cluster.node(node).onCloneComplete(clones::incrementAndGet);
        }
        RealCluster.awaitValue("the number of clones", clones::get, 2);
        cluster.stop(1);
        cluster.stop(2);
    }

    @Test
    @SystemTest
    void corruptJump_isHealed() throws Exception {
        restore(backUpAndDiscardEvents(), "node0");
        sealFirstSegment("node0");
        try (RealCluster cluster = new RealCluster(home, 3, 3)) {
            cluster.store = STORE;
            cluster.startAll();
            RealCluster.awaitValue(
                    "the copy",
                    () -> cluster.node(1).storeStatus().summary().buckets().getFirst().segments(),
                    2);
            FrameScanner.Frame jump = corruptFirstJump("node1");
            Duration never = Duration.ofDays(1);
            for (int node = 0; node < 3; node++) {
                cluster.node(node)
                        .maintenance()
                        .startScrub(
                                new ScrubOptions(
                                        never, /* bytesPerSecond= */ 0, never, Duration.ZERO));
            }

            try (RespClient client = cluster.connect(1)) {
                call(client, "HELLO", 3);
                RealCluster.awaitValue(
                        "the healed jump", () -> isHealedAfterARead(client, jump), true);
                RealCluster.awaitValue(
                        "the healed segments",
                        () -> cluster.node(1).storeStatus().healingStatus().healedSegments() > 0,
                        true);
                checkRestored(client);
            }
        }
        assertThat(run("verify --dir node1")).doesNotContain("loss");
    }

    /** Only a read that node 1 serves from its own replica finds the corruption. */
    private boolean isHealedAfterARead(RespClient client, FrameScanner.Frame jump)
            throws IOException {
        var _ = attempt(client, "EPSCAN", jump.partitionId(), "-", "+", "COUNT", 3);
        return framesOf("node1").stream()
                .anyMatch(frame -> frame.kind() == FrameKind.LOST && frame.start() == jump.start());
    }

    @Test
    void corruptJump_isRepairedFromABackup() throws IOException {
        restore(backUpAndDiscardEvents(), "new");
        serve("new", (client, _) -> model.append(client, 0));
        run("backup files --dir new");
        var _ = corruptFirstJump("new");

        assertThat(run("repair --dir new --from files --yes")).contains("nothing is lost");

        assertThat(run("verify --dir new")).doesNotContain("loss");
        serve("new", (client, _) -> checkRestored(client));
    }

    @Test
    void acceptedLossOfAJumpAndItsEvents_isALoss_andReusesNoSequence() throws IOException {
        restore(backUpAndDiscardEvents(), "new");
        long[] last = {0};
        serve(
                "new",
                (client, _) -> {
                    model.append(client, 0);
                    last[0] = call(client, "EPSEQ", 0).number();
                });
        corrupt(
                "new",
                framesOf("new").stream()
                        .filter(frame -> frame.kind() == FrameKind.EVENTS)
                        .toList()
                        .getLast());
        var _ = corruptFirstJump("new");

        run("repair --dir new --accept-loss --yes");

        assertThat(run("verify --dir new")).contains("accepted data loss");
        serve(
                "new",
                (client, _) -> {
                    model.append(client, 0);
                    assertThat(call(client, "EPSEQ", 0).number()).isGreaterThan(last[0]);
                    assertThat(call(client, "EFEED").get("expired").bool()).isTrue();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"header", "body", "backup"})
    void partitionWithACorruptEnd_getsItsJumpFromTheRepair(String damage) throws IOException {
        serve("old", (client, _) -> appendToPartitionZero(client, 3));
        run("backup intact --dir old");
        FrameScanner.Frame last =
                framesOf("old").stream()
                        .filter(frame -> frame.kind() == FrameKind.EVENTS)
                        .toList()
                        .getLast();
        int offset =
                damage.equals("header") ? 24 : Math.toIntExact(FrameEncoder.lengthOfEmptyFrame());
        corrupt("old", last.start() + offset);
        var _ = CommandLineResult.of(home, "backup", "damaged", "--dir", "old");

        var _ = CommandLineResult.of(home, "restore", "damaged", "--dir", "new");
        serve("new", (client, _) -> call(client, "PING"));

        String report =
                run(
                        "repair --dir new --yes "
                                + (damage.equals("backup") ? "--from intact" : "--accept-loss"));

        if (!damage.equals("backup")) {
            assertThat(report).containsPattern("accepted as lost: .*partition 0, sequences? 2 ");
        }
        serve(
                "new",
                (client, _) -> {
                    appendToPartitionZero(client, 5);
                    assertThat(attempt(client, "EPREAD", "PARTITIONS", 0, 4).text())
                            .startsWith("DIVERGED");
                    assertThat(call(client, "EPREAD", "PARTITIONS", 0, 2).get("0").elements())
                            .hasSize(damage.equals("backup") ? 6 : 5);
                    assertThat(call(client, "EPSEQ", 0).number())
                            .isGreaterThan(SequenceJump.MIN_LENGTH);
                });
        assertThat(run("verify --dir new")).contains("no damage");
        assertThat(home.resolve("new/pending-jumps.json")).doesNotExist();
    }

    @Test
    void corruptJump_isNotCountedAsLostEvents() throws IOException {
        restore(backUpAndDiscardEvents(), "new");
        serve("new", (client, _) -> model.append(client, 0));
        var _ = corruptFirstJump("new");

        for (String line :
                List.of(
                        "verify",
                        "dump --json",
                        "repair --accept-loss --yes",
                        "verify",
                        "stats",
                        "backup after")) {
            assertThat(
                            CommandLineResult.of(home, (line + " --dir new").split(" ", -1))
                                    .out()
                                    .replace(",", ""))
                    .as(line)
                    .doesNotContainPattern("\\d{13} events|\"event_count\":\\d{13}");
        }
        serve(
                "new",
                (client, _) -> {
                    call(client, "EGROUP", "late", "MAXDELIVERIES", 5);
                    call(client, "EGROUP", "late", "FROM", "START");
                    assertThat(
                                    call(client, "ESUBS", "GROUPS")
                                            .elements()
                                            .getFirst()
                                            .get("lag")
                                            .number())
                            .isBetween(1L, SequenceJump.MIN_LENGTH - 1);
                    assertThat(call(client, "INFO", "persistence", "partitions").text())
                            .doesNotContainPattern("events[:=]\\d{13}");
                });
    }

    /** Backs up three events, and lets consumers read two more in partition 0. */
    private Backup backUpAndDiscardEvents() throws IOException {
        List<Backup> backups = new ArrayList<>();
        serve(
                "old",
                (client, address) -> {
                    appendToPartitionZero(client, 2);
                    model.append(client, 1);
                    backups.add(backUp("target", "--address " + address));
                    appendToPartitionZero(client, 2);
                    model.addConsumers(client);
                });
        return backups.getFirst();
    }

    private void checkRestored(RespClient client) throws IOException {
        assertThat(model.checkAll(client)).isEqualTo(DIVERGED_CONSUMERS);
        for (int id = 0; id < PARTITIONS; id++) {
            model.append(client, id);
        }
        assertThat(model.checkAll(client)).isEqualTo(DIVERGED_CONSUMERS);
        model.checkCounts(client);
    }

    private void appendToPartitionZero(RespClient client, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            model.append(client, 0);
        }
    }

    private void sealFirstSegment(String directory) throws IOException {
        serve(
                directory,
                (client, _) -> {
                    for (int i = 0; i < 12; i++) {
                        model.append(client, 0, /* metadataBytes= */ 100_000);
                    }
                });
    }

    private List<FrameScanner.Frame> framesOf(String directory) throws IOException {
        try (Device device = FileDevice.open(home.resolve(directory))) {
            FrameScanner scanner = new FrameScanner(device);
            return scanner.of(scanner.segments(0).getFirst());
        }
    }

    private FrameScanner.Frame corruptFirstJump(String directory) throws IOException {
        FrameScanner.Frame jump =
                framesOf(directory).stream()
                        .filter(frame -> frame.kind() == FrameKind.LOST && frame.partitionId() == 0)
                        .findFirst()
                        .orElseThrow();
        corrupt(directory, jump);
        return jump;
    }

    private void corrupt(String directory, FrameScanner.Frame frame) throws IOException {
        corrupt(directory, frame.start() + 24);
    }

    private void corrupt(String directory, long offset) throws IOException {
        try (Device device = FileDevice.open(home.resolve(directory))) {
            SegmentId segment = new FrameScanner(device).segments(0).getFirst();
            try (DeviceFile file = device.open(segment.dataFile())) {
                file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, -1), offset);
            }
        }
    }

    private Backup backUp(String target, String source) {
        String count = "%d events".formatted(model.history().size());
        assertThat(run("backup %s %s".formatted(target, source))).contains(": " + count);
        assertThat(run("backup --list " + target)).contains("  " + count);
        return new Backup(target, model.history());
    }

    private void restore(Backup backup, String directory) {
        assertThat(run("restore %s --dir %s".formatted(backup.target, directory)))
                .contains(": %d events".formatted(backup.events.size()));
        model.restore(backup.events);
    }

    private void serve(String directory, Session session) throws IOException {
        try (RealServer server = RealServer.with(STORE, home.resolve(directory));
                RespClient client = new RespClient(server.address())) {
            call(client, "HELLO", 3);
            session.run(client, "127.0.0.1:" + server.address().getPort());
        }
    }

    private String run(String line) {
        CommandLineResult result = CommandLineResult.of(home, line.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result.out() + result.err();
    }
}
