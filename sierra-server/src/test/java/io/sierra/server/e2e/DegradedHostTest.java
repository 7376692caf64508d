package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs three server processes whose host withholds resources. */
@SystemTest
@EnabledOnOs(OS.LINUX)
@Timeout(600)
final class DegradedHostTest {
    private static final int NODES = 3;

    private final int firstPort = TestPorts.forNodes(2 * NODES);
    private final Map<Integer, ServerProcess> nodes = new HashMap<>();
    private @TempDir Path directory;

    @AfterEach
    void stop() {
        nodes.values().forEach(ServerProcess::close);
    }

    private ServerProcess launch(int index) throws IOException {
        String arguments =
                "--dir %s --node-index %d --node-count 3 --client-address 127.0.0.1:%d --cluster-address 127.0.0.1:%d --admin-address off --peers %s"
                        .formatted(
                                directory.resolve("node" + index),
                                index,
                                firstPort + index,
                                firstPort + NODES + index,
                                IntStream.range(NODES, 2 * NODES)
                                        .mapToObj(i -> "127.0.0.1:" + (firstPort + i))
                                        .collect(Collectors.joining(",")));
        ServerProcess node =
                ServerLauncher.launchWith(
                        Map.of(
                                "SIERRA_SEGMENT_SIZE_BYTES",
                                "128KB",
                                ServerLauncher.RESETS_SIGHUP,
                                ""),
                        arguments.split(" ", -1));
        nodes.put(index, node);
        return node;
    }

    private ServerProcess node(int index) {
        return Objects.requireNonNull(nodes.get(index));
    }

    private void launchWithFullLog(int index) throws Exception {
        launch(index).shell("! dd if=/dev/zero of=/proc/$0/fd/1 bs=1 oflag=nonblock");
    }

    private CommandLineResult status(int index, int waitSeconds) {
        return CommandLineResult.of(
                directory,
                "cluster",
                "status",
                "--wait",
                Integer.toString(waitSeconds),
                "--address",
                "127.0.0.1:" + (firstPort + index));
    }

    private void awaitHealthy() {
        CommandLineResult status = status(0, 120);
        assertThat(status.exitCode()).as("%s", status).isZero();
    }

    /** Appends to 64 streams, which fill a segment. Returns the first error, or "none". */
    private String firstAppendError(int index) {
        try (RespClient client =
                new RespClient(
                        new InetSocketAddress(
                                InetAddress.getLoopbackAddress(), firstPort + index))) {
            for (int i = 0; i < 64; i++) {
                String reply = client.call("EAPPEND", "order-" + i, "E", "x".repeat(8_000));
                if (reply.startsWith("-")) {
                    return reply;
                }
            }
            return "none";
        } catch (IOException e) {
            return e.toString();
        }
    }

    private void awaitAppends(int index) throws Exception {
        try {
            RealCluster.awaitValue(
                    "the error of node " + index, () -> firstAppendError(index), "none");
        } catch (AssertionError e) {
            List<Integer> running =
                    nodes.keySet().stream().filter(it -> node(it).isAlive()).toList();
            throw new AssertionError(
                    "%s; the nodes %s are running; %s"
                            .formatted(e.getMessage(), running, status(index, 0)),
                    e);
        }
    }

    @Test
    void rollingRestart_withFullLogPipes_keepsAcknowledgingAppends() throws Exception {
        for (int i = 0; i < NODES; i++) {
            launchWithFullLog(i);
        }
        for (int i = 0; i < TestScale.sampled(1, NODES); i++) {
            awaitHealthy();
            assertThat(node(i).terminate()).isZero();
            assertThat(node(i).log()).noneMatch(line -> line.contains("stopping"));
            awaitAppends((i + 1) % NODES);
            awaitAppends((i + 2) % NODES);
            launchWithFullLog(i);
            awaitAppends(i);
        }
        awaitHealthy();
    }

    @Test
    void nodeWithoutDescriptors_resumesByItself_andLogsWhyItStops() throws Exception {
        for (int i = 0; i < NODES; i++) {
            launch(i).requireReady();
        }
        awaitHealthy();
        awaitAppends(1);

        node(0).shell("prlimit --pid $0 --nofile=3:");
        for (int i = 0; i < 3; i++) {
            awaitAppends(1);
        }
        node(0).shell("prlimit --pid $0 --nofile=1024:");

        awaitHealthy();
        node(1).kill();
        awaitAppends(0);
        node(0).shell("kill -HUP $0");
        assertThat(node(0).awaitExit()).isEqualTo(129);
        assertThat(String.join("\n", node(0).log()))
                .contains("Too many open files", "received SIGHUP")
                .doesNotContain("until the server is restarted", "stopped replicating")
                .endsWith("stopped");
    }
}
