package io.sierra.testcontainers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Volume;
import io.sierra.testing.SystemTest;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import redis.clients.jedis.Jedis;

/** Tests containers with the image of this build. */
@SystemTest
class SierraContainerTest {
    private static final int STOP_SECONDS = 60;

    /** An append waits for a sync, which on a busy disk can exceed Jedis's default of 2 s. */
    private static final int REPLY_TIMEOUT_MILLIS = 60_000;

    private static String image = "";

    @BeforeAll
    static void buildImage() throws Exception {
        image = DockerImageBuilder.name();
    }

    @Test
    void eventsInAVolume_outliveTheContainer() {
        DockerClient docker = DockerClientFactory.instance().client();
        String volume = docker.createVolumeCmd().exec().getName();
        try {
            try (SierraContainer first = withData(volume)) {
                first.start();
                assertThat(append(first, "UserRegistered", "{\"name\":\"Alice\"}")).isZero();
                assertThat(append(first, "UserRenamed", "{\"name\":\"Alice B.\"}")).isOne();
                assertThat(exitCodeAfterSigterm(first)).isZero();
                assertThat(first.getLogs()).contains("received SIGTERM, stopping", "stopped\n");
            }
            try (SierraContainer second = withData(volume)) {
                second.start();
                assertThat(append(second, "UserRenamed", "{\"name\":\"Alice C.\"}")).isEqualTo(2);
                docker.killContainerCmd(second.getContainerId()).exec();
            }
            try (SierraContainer third = withData(volume)) {
                third.start();
                assertThat(append(third, "UserRenamed", "{\"name\":\"Alice D.\"}")).isEqualTo(3);
            }
        } finally {
            docker.removeVolumeCmd(volume).exec();
        }
    }

    @Test
    void imageWithoutSettings_rejectsTheHost_andDeclaresItsVolume() throws Exception {
        try (GenericContainer<?> container = new GenericContainer<>(image)) {
            container.withExposedPorts(9090);
            container.waitingFor(Wait.forLogMessage(".*ready to receive connections.*\\n", 1));
            container.start();

            try (Jedis client = new Jedis(container.getHost(), container.getMappedPort(9090))) {
                assertThatThrownBy(client::ping)
                        .hasMessageStartingWith("DENIED")
                        .hasMessageEndingWith("-e SIERRA_ACCESS_PROTECTED_MODE=false sierradb");
            }
            assertThat(container.execInContainer("healthcheck.sh").getExitCode()).isZero();
            assertThat(container.getContainerInfo().getMounts())
                    .anyMatch(mount -> new Volume("/app/data").equals(mount.getDestination()));
        }
    }

    @Test
    void start_usesClassDataSharingArchive() {
        try (SierraContainer container = new SierraContainer(image)) {
            container.withEnv("SIERRA_JAVA_OPTS", "-Xshare:on -Xlog:class+load").start();

            assertThat(container.getLogs())
                    .contains("io.sierra.server.SierraServer source: shared objects file (top)");
        }
    }

    @Test
    void heap_isAQuarterOfTheContainersMemory() {
        try (SierraContainer container = withMemory(448)) {
            container.start();

            assertThat(container.getLogs()).contains("(SIERRA_HEAP) of " + (112 << 20) + " bytes");
            assertThat(append(container, "UserRegistered", "{}")).isZero();
        }
    }

    @Test
    void tooLittleMemory_failsWithOneLineMessage() throws Exception {
        Process run =
                new ProcessBuilder("docker", "run", "--rm", "-m", "64m", image)
                        .redirectErrorStream(true)
                        .start();

        assertThat(new String(run.getInputStream().readAllBytes(), UTF_8))
                .endsWith(
                        "sierradb: the server needs at least 448 MB of memory, but only 64 MB are"
                                + " available\n");
        assertThat(run.waitFor()).isEqualTo(78);
    }

    @Test
    void server_runsOnReadOnlyRootFileSystem() throws Exception {
        try (SierraContainer container = new SierraContainer(image)) {
            container.withEnv("SIERRA_NETWORK_CLIENT_ADDRESS", "auto");
            container.withTmpFs(Map.of("/tmp", "rw", "/app/data", "rw"));
            container.withCreateContainerCmdModifier(
                    command -> hostConfig(command.getHostConfig()).withReadonlyRootfs(true));
            container.start();

            assertThat(append(container, "UserRegistered", "{}")).isZero();
            assertThat(container.execInContainer("healthcheck.sh").getExitCode()).isZero();
            assertThat(container.execInContainer("sierradb", "export").getStdout())
                    .contains("UserRegistered");
        }
    }

    private static SierraContainer withMemory(long mebibytes) {
        return new SierraContainer(image)
                .withCreateContainerCmdModifier(
                        command -> hostConfig(command.getHostConfig()).withMemory(mebibytes << 20));
    }

    private static SierraContainer withData(String volume) {
        return new SierraContainer(image)
                .withCreateContainerCmdModifier(command ->
                        hostConfig(command.getHostConfig())
                                .withBinds(new Bind(volume, new Volume("/app/data"))));
    }

    private static HostConfig hostConfig(@Nullable HostConfig config) {
        return Objects.requireNonNull(config);
    }

    /** Appends an event and returns its version in the stream. */
    private static long append(SierraContainer container, String event, String payload) {
        try (Jedis client = new Jedis(container.getUri(), REPLY_TIMEOUT_MILLIS)) {
            client.sendCommand(() -> "EAPPEND".getBytes(UTF_8), "user-123", event, payload);
            return (Long) client.sendCommand(() -> "ESVER".getBytes(UTF_8), "user-123");
        }
    }

    private static long exitCodeAfterSigterm(SierraContainer container) {
        DockerClient docker = container.getDockerClient();
        String id = container.getContainerId();
        docker.stopContainerCmd(id).withTimeout(STOP_SECONDS).exec();
        return Objects.requireNonNull(
                docker.inspectContainerCmd(id).exec().getState().getExitCodeLong());
    }
}
