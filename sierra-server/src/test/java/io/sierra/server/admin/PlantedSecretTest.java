package io.sierra.server.admin;

import static io.sierra.server.testing.RealCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Plants a secret through every command that accepts contents, in a store that is compressed and
 * repaired. Once {@code EERASED} reports completion, no file, log, reply or route may hold it.
 */
@IntegrationTest
@SuppressWarnings("NullAway.Init") // set by start()
final class PlantedSecretTest {
    private static final String SECRET = "MainStreet5";
    private static final String KEY = StreamId.of("s").defaultPartitionKey().toString();
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";
    private static final String FILLER = "x".repeat(9_000);

    /** Enough for the default keys of {@code s} and {@code s~} to have different partitions. */
    private static final int PARTITIONS = 8;

    private static final String PARTITION =
            Integer.toString(StreamId.of("s").defaultPartitionKey().hash() % PARTITIONS);
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(PARTITIONS, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    /** Commands that store the secret in the stream {@code s}, or in what belongs to it. */
    private static final String WRITES =
            """
            EAPPEND s Named <secret> EVENT_ID <id>
            EAPPEND s Named <secret> EVENT_ID <id>
            EAPPEND s Named METADATA <secret> PAYLOAD {"street":"<secret>"}
            EMAPPEND <key> s Named PAYLOAD <secret> s~ Snapshot METADATA <secret>
            EAPPEND s~ Snapshot <secret>
            XADD s IDMP producer 1 * limit <secret> <secret> value
            MULTI; EAPPEND s Named <secret>; XADD s * street <secret>; EXEC
            XGROUP CREATE s workers 0
            XREADGROUP GROUP workers worker COUNT 2 STREAMS s >
            ELATER +30d s Canceled <secret> METADATA <secret>
            ELATER +30d s Due PAYLOAD <secret>
            """;

    /** Commands that receive the secret, but do not store it. Most of them fail. */
    private static final String PASSING =
            """
            EAPPEND s Named <secret> EXPECTED_VERSION 99
            EAPPEND s Named PAYLOAD <secret>! EVENT_ID <id>
            EAPPEND s Named {} PAYLAOD <secret>
            EAPPEND s Named {} TIMESTAMP <secret>
            EMAPPEND <secret>
            ELATER <secret> s Due
            XADD s <secret> street
            EAPEND s Named <secret>
            MULTI; EAPPEND s Named <secret> EXPECTED_VERSION 99; EXEC
            MULTI; XADD s <secret> a b; ESCAN s <secret> +; EXEC
            MULTI; EAPPEND s Named <secret>; DISCARD
            EACK <id> 0 REJECT <secret> PARK
            ESCAN s - + CONTAINS <secret>
            EPSCAN <partition> - + CONTAINS <secret>
            EREAD CONTAINS <secret> STREAMS s 0
            EPREAD CONTAINS <secret> PARTITIONS <partition> 0
            ECHO <secret>
            PING <secret>
            """;

    /** Commands whose reply could hold contents. They run before and after the erasure. */
    private static final String READS =
            """
            EGET <id>
            EGET <id> FORMAT JSON
            ESCAN s - +
            ESCAN s - + PREVIEW 99
            ESCAN s~ - +
            ESCAN s~ - + PARTITION_KEY <key>
            ESCAN $deadline-s - + PARTITION_KEY <key>
            EPSCAN <partition> - + COUNT 1000
            EREAD STREAMS s 0
            EPREAD PARTITIONS <partition> 0
            EFEED
            HELLO 3; ESUB s FROM 0; <push>
            HELLO 3; EPSUB <partition> FROM 0; <push>
            ELATERS
            ESUBS
            ESUBS GROUPS
            ESUBS GROUP g
            EGROUP g INFO
            XRANGE s - +
            XREVRANGE s + -
            XREAD STREAMS s 0
            XREADGROUP GROUP workers worker STREAMS s 0
            XINFO STREAM s FULL
            XPENDING s workers - + 9
            XCLAIM s workers worker 0 0-1
            XAUTOCLAIM s workers worker 0 0
            ECUT FRACTIONS <partition> 0 9
            EERASED s
            SLOWLOG GET -1
            CLIENT LIST
            INFO everything
            LATENCY HISTOGRAM
            """;

    /** Commands that neither accept nor return stored contents. Pub/Sub sends only new events. */
    private static final String WITHOUT_CONTENTS =
            """
            acl asking auth cluster command config dbsize echeck ecount eerase eidentify epseq erecover
            eresize erestore eretain eslife estreams esver etrim eunsub exists get keys module
            psubscribe pubsub punsubscribe quit readonly readwrite reset role scan select subscribe
            time ttl type unsubscribe unwatch wait watch xack xlen xnack xtrim
            """;

    private final ShiftedClock clock = new ShiftedClock();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.sierra");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private @Nullable Level usualLevel;
    @TempDir private Path home;
    private LocalNode node;
    private ConsoleServer server;

    @BeforeEach
    void captureLog() {
        usualLevel = logger.getLevel();
        logger.setLevel(Level.DEBUG);
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
        logger.setLevel(usualLevel);
        if (server != null) {
            server.close();
        }
    }

    @Test
    void everyCommand_hasACase() {
        Stream<String> tested =
                (WRITES + PASSING + READS)
                        .lines()
                        .flatMap(line -> Stream.of(line.split("; ", -1)))
                        .map(command -> command.split(" ", -1)[0]);

        assertThat(
                        Stream.concat(tested, Stream.of(WITHOUT_CONTENTS.split("\\s", -1)))
                                .map(name -> name.toLowerCase(Locale.ROOT)))
                .containsAll(CommandTable.load().all().stream().map(CommandSpec::name).toList());
    }

    @Test
    @SystemTest
    void completeErasure_leavesTheSecretNowhere() throws Exception {
        start();
        plant();
        repairTheFirstSegment();
        node.maintenance().startCompression(SegmentCodec.ZSTD);
        await(
                "a segment is compressed",
                () -> node.storeStatus().compressionStatus().compressedSegments() > 0);
        plant(); // a restart has emptied the memory
        reject();
        run(PASSING);
        assertThat(run(READS)).contains(SECRET);

        assertThat(run("EERASE s - +")).doesNotStartWith("-");
        clock.shift(Duration.ofHours(3));
        await("the erasure is complete", this::isComplete);

        for (String read : READS.lines().toList()) {
            assertThat(run(read)).as(read).doesNotContain(SECRET);
        }
        for (String route : List.of("metrics", "health/live", "health/ready")) {
            try (InputStream page = URI.create(server.page() + route).toURL().openStream()) {
                assertThat(new String(page.readAllBytes(), ISO_8859_1)).doesNotContain(SECRET);
            }
        }
        server.close();
        assertThat(filesWithTheSecret()).isEmpty();
        assertThat(tool("find", SECRET, "--dir", "data").exitCode()).as("also decoded").isZero();
        assertThat(log.list)
                .isNotEmpty()
                .map(PlantedSecretTest::textOf)
                .noneMatch(line -> line.contains(SECRET));
    }

    private void start() throws IOException {
        Path data = home.resolve("data");
        node =
                LocalNode.open(
                        NodeOptions.in(data).withStore(STORE),
                        FileDevice.open(data),
                        clock,
                        DeadlineOptions.DEFAULT,
                        /* zone= */ "",
                        CloneOptions.OFF);
        server = new ConsoleServer(node, AccessControlOptions.OPEN);
        run("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 10000");
    }

    private void plant() throws IOException {
        for (String write : WRITES.lines().toList()) {
            assertThat(run(write).replace("-BUSYGROUP", "")).as(write).doesNotStartWith("-");
        }
    }

    /** Parks an event of the stream, with the secret as the reason. */
    private void reject() throws IOException {
        String poll = "EFEED GROUP g worker NAMES 1 Named COUNT 1 ACK ";
        try (RespClient member = server.client()) {
            RespReply page = RespReply.parse(member.call((poll + " BLOCK 30000").split(" ", -1)));
            long sequence = page.events().getFirst().get("partition_sequence").number();
            String rejection =
                    "%s%s REJECT %s %d %s PARK"
                            .formatted(poll, page.get("token").text(), PARTITION, sequence, SECRET);
            assertThat(member.call(rejection.split(" ", -1))).doesNotStartWith("-");
        }
    }

    /** The repair saves a copy of the corrupt segment, which holds the secret. */
    private void repairTheFirstSegment() throws IOException {
        run(("EAPPEND filler Filled " + FILLER + "\n").repeat(40));
        server.close();
        assertThat(tool("backup", "backups", "--dir", "data").exitCode()).isZero();
        Path segment = home.resolve("data/buckets/00000/segments/0000000000/data.evts");
        String contents = Files.readString(segment, ISO_8859_1);
        Files.writeString(segment, contents.replaceFirst("x{100}", "y".repeat(100)), ISO_8859_1);
        CommandLineResult repair = tool("repair", "--dir", "data", "--from", "backups", "--yes");
        assertThat(repair.exitCode()).as(repair.err()).isZero();
        assertThat(filesWithTheSecret()).anyMatch(file -> file.contains("repair-"));
        start();
    }

    private boolean isComplete() {
        try {
            RespReply progress = RespReply.parse(run("EERASED s")).elements().getFirst();
            return progress.get("waiting").number() == 0
                    && progress.get("snapshots_remain").number() == 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs each line on a connection of its own, and returns all replies. */
    private String run(String lines) throws IOException {
        StringBuilder replies = new StringBuilder();
        for (String line : lines.lines().toList()) {
            String commands =
                    line.replace("<secret>", SECRET)
                            .replace("<key>", KEY)
                            .replace("<id>", ID)
                            .replace("<partition>", PARTITION);
            try (RespClient client = server.client()) {
                for (String command : commands.split("; ", -1)) {
                    replies.append(
                            command.equals("<push>")
                                    ? client.readFrame()
                                    : client.call(command.split(" ", -1)));
                }
            }
        }
        return replies.toString();
    }

    private List<String> filesWithTheSecret() throws IOException {
        List<String> holders = new ArrayList<>();
        try (Stream<Path> files = Files.walk(home.resolve("data"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String contents = Files.readString(file, ISO_8859_1);
                int offset = contents.indexOf(SECRET);
                if (offset >= 0) {
                    String before = contents.substring(Math.max(0, offset - 80), offset);
                    holders.add(
                            home.relativize(file) + " after " + before.replaceAll("[^ -~]", "."));
                }
            }
        }
        return holders;
    }

    private CommandLineResult tool(String... arguments) {
        return CommandLineResult.of(home, arguments);
    }

    private static String textOf(ILoggingEvent line) {
        return line.getFormattedMessage()
                + (line.getThrowableProxy() == null
                        ? ""
                        : ThrowableProxyUtil.asString(line.getThrowableProxy()));
    }
}
