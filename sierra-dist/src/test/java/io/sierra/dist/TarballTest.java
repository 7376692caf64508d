package io.sierra.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the distribution tarball, installed under a path that contains a space. */
@IntegrationTest
@ReadsManual
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TarballTest {
    private static final Pattern PROMPT =
            Pattern.compile("^127\\.0\\.0\\.1:9090(?:\\(TX\\))?> (.+)$", Pattern.MULTILINE);
    private static final Pattern READY =
            Pattern.compile("ready to receive connections on \\S+:(\\d+): ");

    @TempDir static Path folder;
    private static UnpackedTarball installation = new UnpackedTarball(Path.of(""));

    @BeforeAll
    static void install() throws Exception {
        installation = UnpackedTarball.in(Files.createDirectory(folder.resolve("my programs")));
        if (!TestScale.isFull()) {
            // An empty archive keeps the launcher from creating one, which takes seconds.
            Files.createFile(cdsArchive());
        }
    }

    private static Path cdsArchive() {
        return installation.home().resolve("sierra-server.jsa");
    }

    @Test
    @ScaledTest
    @Order(1) // creates the CDS archive, which speeds up the other tests
    void quickstartSession_works() throws Exception {
        List<String> commands = firstSession();
        assertThat(commands).hasSizeGreaterThan(3);

        try (Server server = Server.start(installation.sierradb(folder.resolve("user")))) {
            assertThat(server.answers(commands))
                    .contains("QUEUED", "OrderPlaced")
                    .doesNotContainPattern("(?m)^-")
                    .endsWith("\r\n:0\r\n+OK\r\n");
            assertThat(server.stop()).isZero();
        }
        assertThat(folder.resolve("user/.local/share/sierradb/db/meta.json")).exists();
        if (TestScale.isFull()) {
            awaitCdsArchive();
        }
    }

    /** Waits for the CDS archive, which the first startup creates in the background. */
    private static void awaitCdsArchive() throws InterruptedException {
        Path archive = cdsArchive();
        for (int i = 0; i < 6_000 && !Files.exists(archive); i++) {
            Thread.sleep(10);
        }
        assertThat(archive).isNotEmptyFile();
    }

    /** Simulates a {@code /tmp} that is mounted noexec. */
    @Test
    @SystemTest
    @EnabledOnOs(
            value = OS.LINUX,
            architectures = {"amd64", "aarch64"})
    void epollAndZstd_workWithoutUnpackingNativeLibraries() throws Exception {
        ProcessBuilder builder = installation.sierradb(folder.resolve("noexec"));
        builder.environment()
                .put(
                        "SIERRA_JAVA_OPTS",
                        "-Dio.netty.native.workdir=/proc/self -DZstdTempFolder=/proc/self");
        builder.environment().put("SIERRA_SEGMENT_CODEC", "zstd");

        try (Server server = Server.start(builder)) {
            assertThat(server.answers(List.of("INFO server"))).contains("multiplexing_api:epoll");
        }
    }

    @Test
    @SystemTest
    void zstdWithoutItsNativeLibrary_failsAtStartup() throws Exception {
        ProcessBuilder builder = installation.sierradb(folder.resolve("no zstd"));
        builder.environment().put("SIERRA_JAVA_OPTS", "-DZstdNativePath=" + folder.resolve("none"));
        builder.environment().put("SIERRA_SEGMENT_CODEC", "zstd");

        Process process = builder.redirectErrorStream(true).start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("cannot use segment.codec: ", "zstd")
                .doesNotContain("\tat ");
        assertThat(process.waitFor()).isOne();
    }

    @Test
    @SystemTest
    void version_isTheSameEverywhere() throws Exception {
        assertThat(startPage("install.md"))
                .contains(
                        "sierradb-" + UnpackedTarball.VERSION + "/bin/sierradb",
                        "sierradb:" + UnpackedTarball.VERSION);
        for (String page : List.of("client.md", "embedding.md", "spring.md", "testing.md")) {
            assertThat(Files.readString(installation.home().resolve("docs/java/" + page)))
                    .contains("<version>" + UnpackedTarball.VERSION + "</version>");
        }

        Process process = installation.sierradb(folder, "--version").start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("sierradb " + UnpackedTarball.VERSION + "\n");
    }

    @Test
    @SystemTest
    @EnabledOnOs(OS.LINUX)
    void systemdService_readsTheInstalledConfig_andSignalsReadiness() throws Exception {
        Files.writeString(
                installation.home().resolve("config/sierra.toml"), "partition.count = 4\n");
        String socket = folder.resolve("socket").toString();
        ProcessBuilder service = installation.sierradb(folder.resolve("service"));
        service.environment().put("NOTIFY_SOCKET", socket);
        // The JDK has no Unix datagram sockets.
        String receiver =
                """
                use Socket; $| = 1; alarm 120;
                socket(S, AF_UNIX, SOCK_DGRAM, 0) && bind(S, pack_sockaddr_un($ARGV[0])) or die $!;
                print "bound"; recv(S, $message, 100, 0); print $message;
                """;
        Process systemd = new ProcessBuilder("perl", "-le", receiver, socket).start();
        assertThat(systemd.inputReader(UTF_8).readLine()).isEqualTo("bound");

        try (Server server = Server.start(service)) {
            assertThat(server.readyLine).contains(" 4 partitions,");
            assertThat(systemd.inputReader(UTF_8).readLine()).isEqualTo("READY=1");
        } finally {
            systemd.destroy();
        }
    }

    @Test
    @SystemTest
    void systemdService_withAnInvalidJvmFlag_isNotRestarted() throws Exception {
        ProcessBuilder service = installation.sierradb(folder.resolve("invalid flag"));
        service.environment().put("NOTIFY_SOCKET", folder.resolve("unused").toString());
        service.environment().put("SIERRA_JAVA_OPTS", "-XX:+NoSuchFlag");

        Process process = service.redirectErrorStream(true).start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("NoSuchFlag");
        assertThat(process.waitFor()).isEqualTo(78);
    }

    private static String startPage(String name) throws IOException {
        return Files.readString(installation.home().resolve("docs/start").resolve(name));
    }

    private static List<String> firstSession() throws IOException {
        return PROMPT.matcher(startPage("quickstart.md"))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private record Server(Process process, String readyLine, int port) implements AutoCloseable {

        /** Starts the server on a free port, because the default port may be in use. */
        static Server start(ProcessBuilder builder) throws IOException {
            builder.environment().put("SIERRA_NETWORK_CLIENT_ADDRESS", "127.0.0.1:0");
            Process process = builder.start();
            List<String> lines = new ArrayList<>();
            String line = process.inputReader(UTF_8).readLine();
            while (line != null) {
                lines.add(line);
                List<MatchResult> ready = READY.matcher(line).results().toList();
                if (!ready.isEmpty()) {
                    return new Server(process, line, Integer.parseInt(ready.getFirst().group(1)));
                }
                line = process.inputReader(UTF_8).readLine();
            }
            throw new AssertionError("it did not start: " + lines);
        }

        /** Sends inline commands, and returns all output until the connection closes. */
        String answers(List<String> lines) throws IOException {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                String typed = String.join("\r\n", lines) + "\r\nQUIT\r\n";
                socket.getOutputStream().write(typed.getBytes(UTF_8));
                return new String(socket.getInputStream().readAllBytes(), UTF_8);
            }
        }

        /** Stops the process as {@code kill} does, and returns its exit code. */
        int stop() throws InterruptedException {
            process.toHandle().destroy();
            return process.waitFor();
        }

        @Override
        public void close() {
            process.toHandle().destroyForcibly();
            process.onExit().join();
        }
    }
}
