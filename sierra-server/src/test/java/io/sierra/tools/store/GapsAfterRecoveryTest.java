package io.sierra.tools.store;

import static io.sierra.tools.store.RestoreConsumerModel.attempt;
import static io.sierra.tools.store.RestoreConsumerModel.call;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.targets.BackupId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which gaps consumers meet after a repair has accepted a loss, and after a restore. */
@SystemTest
final class GapsAfterRecoveryTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);

    private static final String LOST = "EXPIRED events of partition 0 were lost";
    private static final String GROUP = "EFEED GROUP g w NAMES 1 E COMPLETE";

    private @TempDir Path home;

    private interface Session {
        void run(RespClient client, RealServer server) throws IOException;
    }

    /** The payloads that a consumer has received, and its last token or else its error. */
    private record Outcome(List<String> payloads, String end) {
        String acceptance() {
            return end.substring(end.indexOf("ALLOWEXPIRED"));
        }
    }

    @Test
    void acceptanceOfALoss_coversNoLaterLoss() throws IOException {
        serve("data", (client, _) -> append(client, "a", "b", "c"));
        loseEvent(/* fromEnd= */ 1);
        List<String> accepting = new ArrayList<>();
        serve(
                "data",
                (client, server) -> {
                    Outcome failed = subscribe(server, "COMPLETE");
                    assertThat(failed.payloads()).containsExactly("a");
                    assertThat(failed.end()).startsWith(LOST);
                    accepting.add(failed.acceptance());
                    assertThat(subscribe(server, failed.acceptance()))
                            .isEqualTo(new Outcome(List.of("a", "c"), ""));
                    assertThat(follow(client, failed.acceptance()).payloads())
                            .containsExactly("a", "c");
                    append(client, "d", "e");
                });
        loseEvent(/* fromEnd= */ 1);
        serve(
                "data",
                (client, server) -> {
                    assertThat(subscribe(server, accepting.getFirst()).end()).startsWith(LOST);
                    Outcome failed = follow(client, accepting.getFirst());
                    assertThat(failed.end()).startsWith(LOST);
                    assertThat(follow(client, failed.acceptance()).payloads())
                            .containsExactly("a", "c", "e");
                });
    }

    @Test
    void lossAtTheEndOfAPartition_isJudgedBeforeAConsumerHasCaughtUp() throws IOException {
        serve(
                "data",
                (client, _) -> {
                    send(client, GROUP + " LEAVE");
                    append(client, "a", "b");
                });
        loseEvent(/* fromEnd= */ 0);
        serve(
                "data",
                (client, server) -> {
                    Outcome follower = follow(client, "SINCE FIRST COMPLETE");
                    assertThat(follower.payloads()).containsExactly("a");
                    assertThat(follow(client, "SINCE FIRST COMPLETE STREAMS").end())
                            .startsWith(LOST);
                    assertThat(follow(client, "SINCE FIRST COMPLETE HISTORY DRYRUN").end())
                            .startsWith(LOST);
                    assertThat(subscribe(server, "COMPLETE").end()).startsWith(LOST);

                    append(client, "c");
                    String poll = "EFEED NAMES 1 E SINCE FIRST COMPLETE";
                    Outcome later = drain(client, poll, follower.end());
                    assertThat(later.payloads()).as(later.end()).containsExactly("c");
                    assertThat(work(client).end()).startsWith(LOST);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"--dir", "--address"})
    void restore_keepsATrimmedEventOrReportsIt_andDeliversNoErasedPayload(String source)
            throws IOException {
        serve(
                "data",
                (client, server) -> {
                    send(client, GROUP + " LEAVE");
                    append(client, "secret");
                    send(client, "ETRIM cart ALL FORCE");
                    String address = "127.0.0.1:" + server.address().getPort();
                    String backup =
                            "backup target %s %s"
                                    .formatted(source, source.equals("--dir") ? "data" : address);
                    run(backup);
                    send(client, "EERASE cart - +");
                    run(backup);
                });
        String first =
                run("backup --list target")
                        .lines()
                        .map(line -> line.strip().split(" ", -1)[0])
                        .filter(BackupId::isValid)
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
        run("restore target --dir new --backup " + first);
        serve(
                "new",
                (client, _) -> {
                    assertThat(send(client, "EFEED SINCE 0").toString()).doesNotContain("secret");
                    Outcome worker = work(client);
                    assertThat(worker.payloads()).isEmpty();
                    assertThat(worker.end().startsWith("EXPIRED"))
                            .as(worker.end())
                            .isEqualTo(source.equals("--address"));
                    assertThat(follow(client, "SINCE FIRST COMPLETE").end())
                            .doesNotStartWith("EXPIRED");
                });
    }

    private static void append(RespClient client, String... payloads) throws IOException {
        for (String payload : payloads) {
            send(client, "EAPPEND cart E PAYLOAD " + payload);
        }
    }

    private static RespReply send(RespClient client, String command) throws IOException {
        return call(client, (Object[]) command.split(" ", -1));
    }

    private static Outcome follow(RespClient client, String options) throws IOException {
        return drain(client, "EFEED NAMES 1 E " + options, "");
    }

    private static Outcome work(RespClient client) throws IOException {
        return drain(client, GROUP, "");
    }

    private static Outcome drain(RespClient client, String poll, String start) throws IOException {
        String command = poll + (poll.equals(GROUP) ? " ACK " : " AFTER ");
        List<String> payloads = new ArrayList<>();
        String token = start;
        while (true) {
            RespReply page = attempt(client, (Object[]) (command + token).split(" ", -1));
            if (page.isError()) {
                return new Outcome(payloads, page.text());
            }
            page.events().forEach(event -> payloads.add(event.get("payload").text()));
            token = page.get("token").text();
            if (page.get("caught_up").bool()) {
                return new Outcome(payloads, token);
            }
        }
    }

    private static Outcome subscribe(RealServer server, String options) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            call(client, "HELLO", 3);
            send(client, "EPSUB * FROM 0 WITH CAUGHTUP NAMES 1 E " + options);
            return receive(client);
        }
    }

    private static Outcome receive(RespClient client) throws IOException {
        List<String> payloads = new ArrayList<>();
        while (true) {
            List<RespReply> push = RespReply.read(client).elements();
            String kind = push.getFirst().text();
            if (kind.equals("message")) {
                payloads.add(push.get(3).get("payload").text());
            } else if (kind.equals("error")) {
                return new Outcome(payloads, push.get(2).text());
            } else if (kind.equals("caughtup")) {
                return new Outcome(payloads, "");
            }
        }
    }

    /** Corrupts one of the remaining transactions, and accepts its loss. */
    private void loseEvent(int fromEnd) throws IOException {
        try (Device device = FileDevice.open(home.resolve("data"))) {
            FrameScanner scanner = new FrameScanner(device);
            SegmentId segment = scanner.segments(0).getFirst();
            List<FrameScanner.Frame> frames =
                    scanner.of(segment).stream()
                            .filter(frame -> frame.kind() == FrameKind.EVENTS)
                            .toList();
            FrameScanner.Frame lost = frames.reversed().get(fromEnd);
            try (DeviceFile file = device.open(segment.dataFile())) {
                file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, -1), lost.start() + 24);
            }
        }
        run("repair --dir data --accept-loss --yes");
    }

    private void serve(String directory, Session session) throws IOException {
        try (RealServer server = RealServer.with(STORE, home.resolve(directory));
                RespClient client = new RespClient(server.address())) {
            call(client, "HELLO", 3);
            session.run(client, server);
        }
    }

    private String run(String line) {
        CommandLineResult result = CommandLineResult.of(home, line.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result.out() + result.err();
    }
}
