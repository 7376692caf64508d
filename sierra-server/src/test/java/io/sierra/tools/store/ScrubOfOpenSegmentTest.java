package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Corrupts the only segment of a running single server, and follows the manual's advice. */
@IntegrationTest
@Timeout(60)
final class ScrubOfOpenSegmentTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(2, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private static final PartitionKey KEY = StreamId.of("order").defaultPartitionKey();
    private static final int PARTITION = STORE.partitioning().partitionOf(KEY);
    private static final int EVENTS = 6;

    @TempDir private Path home;

    enum Corruption {
        OLD_EVENT,
        /** No later frame shows that anything is lost. */
        EVERYTHING_AFTER_AN_EVENT,
        /** The file looks like a segment that was never used. */
        WHOLE_FILE
    }

    private RealServer start() throws IOException {
        return RealServer.with(STORE, home.resolve("data"));
    }

    private CommandLineResult run(String command, String... arguments) {
        return CommandLineResult.onStore(home, "data", command, arguments);
    }

    private static void fill(RealServer server) {
        for (int i = 0; i < EVENTS; i++) {
            server.appendUnchecked("order", KEY, "Changed", "event " + i + ".".repeat(1_000));
        }
    }

    private static void scrub(LocalNode node) {
        node.maintenance()
                .startScrub(
                        new ScrubOptions(
                                Duration.ZERO, 1L << 30, Duration.ofHours(1), Duration.ZERO));
        while (node.storeStatus().scrubStatus().passes() == 0) {
            PollingSupport.pause();
        }
    }

    private void corrupt(Corruption corruption) throws IOException {
        Path file = home.resolve("data/buckets/00000/segments/0000000000/data.evts");
        String contents = Files.readString(file, ISO_8859_1);
        int start = corruption == Corruption.WHOLE_FILE ? 0 : contents.indexOf("event 2");
        int length = corruption == Corruption.OLD_EVENT ? 1_500 : contents.length() - start;
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(length), start);
        }
    }

    private void corruptAndScrub(RealServer server, Corruption corruption) throws IOException {
        corrupt(corruption);
        scrub(server.node());
        assertThat(server.node().failureOf(PARTITION)).isNotNull();
        assertThat(server.node().failureOf(1 - PARTITION)).isNull();
    }

    @ParameterizedTest
    @SystemTest
    @EnumSource
    void corruption_takesOnlyItsPartitionOffline_untilARepair(Corruption corruption)
            throws IOException {
        try (RealServer server = start()) {
            fill(server);
            assertThat(run("backup", "target").exitCode()).isZero();
            corruptAndScrub(server, corruption);
        }
        try (RealServer server = start()) {
            assertThat(server.node().failureOf(PARTITION)).isNotNull();
            assertThat(server.node().failureOf(1 - PARTITION)).isNull();
        }

        CommandLineResult repair = run("repair", "--from", "target", "--yes");

        assertThat(repair.exitCode()).as(repair.toString()).isZero();
        assertThat(run("verify").exitCode()).isZero();
        try (RealServer server = start()) {
            assertThat(server.node().failureOf(PARTITION)).isNull();
            assertThat(server.node().reader().watermark(PARTITION)).isEqualTo(EVENTS);
        }
    }

    @Test
    void acceptedLossOfTheLastEvents_reusesNoSequence() throws IOException {
        try (RealServer server = start()) {
            fill(server);
            corruptAndScrub(server, Corruption.EVERYTHING_AFTER_AN_EVENT);
        }

        run("repair", "--accept-loss", "--yes");

        try (RealServer server = start()) {
            assertThat(server.node().failureOf(PARTITION)).isNull();
            assertThat(server.node().reader().watermark(PARTITION)).isGreaterThanOrEqualTo(EVENTS);
            scrub(server.node());
            assertThat(server.node().storeStatus().scrubStatus().findings()).isZero();
        }
    }

    @Test
    void deletedOpenSegment_isReported_andGetsNoFurtherAppends() throws IOException {
        try (RealServer server = start()) {
            fill(server);
            Files.delete(home.resolve("data/buckets/00000/segments/0000000000/data.evts"));

            scrub(server.node());

            assertThat(server.node().storeStatus().scrubStatus().lastFinding())
                    .contains("is missing");
            Command.Append append = new Command.Append(KEY, NewEvent.of("order", "Changed", ""));
            assertThat(BlockingAppend.append(server.node(), append))
                    .isInstanceOf(AppendResult.Refused.class);
        }
    }

    @Test
    void scrubCommand_findsCorruptionInTheOpenSegment() throws IOException {
        try (RealServer server = start()) {
            fill(server);
            assertThat(run("scrub").exitCode()).isZero();
            corrupt(Corruption.OLD_EVENT);

            assertThat(run("scrub").out()).contains("lost: partition " + PARTITION);
        }
    }
}
