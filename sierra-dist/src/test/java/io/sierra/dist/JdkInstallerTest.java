package io.sierra.dist;

import static io.sierra.dist.ScriptRunner.script;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.sierra.dist.ScriptRunner.Result;
import io.sierra.dist.ScriptRunner.Running;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code bin/install-jdk} through the launchers, against a mock of Adoptium and fake conda
 * clients. The copy of the project requires JDK 99, so that no JDK of this machine qualifies.
 */
@SystemTest
class JdkInstallerTest {
    private static final String HINT = "A JDK of version 99 or later is needed";
    private static final String TOOLS =
            "sh awk basename cat chmod cp cut dirname find flock grep gzip head id ln locale mkdir"
                    + " mktemp mv readlink rm sed sha256sum shasum tail tar tr curl";

    @TempDir Path folder;
    private Path checkout = Path.of("");
    private Path path = Path.of("");
    private Path cache = Path.of("");
    private final Map<String, String> environment = new HashMap<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final HttpServer adoptium =
            HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    private volatile byte[] archive = new byte[0];
    private volatile String checksum = "";
    private volatile boolean dropsConnection;

    JdkInstallerTest() throws IOException {}

    @BeforeEach
    void setUp() throws Exception {
        checkout = folder.resolve("my checkout");
        path = Files.createDirectory(folder.resolve("path"));
        cache = folder.resolve("my home/.cache/sierradb");
        ScriptRunner.copy(checkout, "mvnw", "bin/sierradb", "bin/install-jdk", "bin/find-jdk.sh");
        ScriptRunner.copy(checkout, "bin/build.sh", "bin/class-archive.sh", "bin/jvm.sh");
        ScriptRunner.copy(checkout, "bin/memory.sh", "bin/jvm.options", ".mvn/builder/use.sh");
        Path finder = checkout.resolve("bin/find-jdk.sh");
        Files.writeString(
                finder,
                Files.readString(finder).replaceFirst("(SIERRA_JDK_VERSION)=\\d+", "$1=99"));
        // A current build, whose empty CDS archive keeps the launcher from creating one.
        ScriptRunner.write(checkout.resolve("sierra-server/target/sierra-server.jar"), "");
        ScriptRunner.write(checkout.resolve("sierra-server/target/sierra-server.jsa"), "");

        for (String tool : TOOLS.split(" ", -1)) {
            link(tool);
        }
        script(path.resolve("mvn"), "echo \"Apache Maven 3.10.3 on $JAVA_HOME\"");
        platform("Linux", "x86_64");
        publish("jdk-99+1");

        adoptium.createContext("/", this::serve);
        adoptium.start();
        environment.put("PATH", path.toString());
        environment.put("HOME", folder.resolve("my home").toString());
        environment.put("SIERRA_ADOPTIUM_URL", url());
    }

    @AfterEach
    void tearDown() throws IOException {
        adoptium.stop(0);
        // JUnit logs a warning for each link that leaves the temporary directory.
        try (Stream<Path> tools = Files.list(path)) {
            for (Path tool : tools.toList()) {
                Files.delete(tool);
            }
        }
    }

    @Test
    void firstStart_installsJdkWithNotice_andLaterStartsAreSilent() throws Exception {
        Result first = sierradb();

        assertStarted(first);
        assertThat(first.err()).contains("installing one in " + cache, "Eclipse Temurin 99");
        assertThat(requests.getFirst())
                .contains("/99/", "os=linux&architecture=x64&image_type=jdk");

        environment.put("SIERRA_NO_DOWNLOAD", "1");
        assertThat(sierradb()).isEqualTo(new Result(0, first.out(), ""));
        assertThat(requests).hasSize(2);
    }

    @Test
    void mvnw_installsAJdkIfThereIsOnlyAJre() throws Exception {
        Path jre = jdk(folder.resolve("jre"));
        Files.delete(jre.resolve("bin/javac"));
        environment.put("JAVA_HOME", jre.toString());

        assertThat(start(checkout.resolve("mvnw").toString()).await().out())
                .isEqualTo("Apache Maven 3.10.3 on " + cache.resolve("jdk-99") + "\n");
    }

    @Test
    void xdgCacheHome_mayContainAnyCharacter() throws Exception {
        // The shell creates and deletes the directory: this JVM may run in an ASCII locale.
        script(
                folder.resolve("start"),
                """
                export XDG_CACHE_HOME="$HOME/größe 客户 [1]"
                "$1" && test -h "$XDG_CACHE_HOME/sierradb/jdk-99" && rm -r "$XDG_CACHE_HOME"
                """);

        assertStarted(start(folder + "/start", checkout + "/bin/sierradb").await());
        assertThat(cache).doesNotExist();
    }

    @Test
    void downloadDisabled_printsInstallationHint() throws Exception {
        environment.put("SIERRA_NO_DOWNLOAD", "1");

        assertOnlyHint(sierradb());
    }

    @Test
    void packagedLauncher_withoutJdk_printsInstallationHint() throws Exception {
        Path home = UnpackedTarball.in(folder).home();
        ScriptRunner.write(
                home.resolve("bin/find-jdk.sh"),
                Files.readString(checkout.resolve("bin/find-jdk.sh")));

        assertOnlyHint(start(home.resolve("bin/sierradb").toString()).await());
    }

    @Test
    void wrongChecksum_installsNothing() throws Exception {
        checksum = "0".repeat(64);

        assertNothingInstalled(sierradb(), "SHA-256 mismatch");
    }

    @Test
    void missingChecksum_installsNothing() throws Exception {
        checksum = "";

        assertNothingInstalled(sierradb(), "lists no JDK 99 with a checksum");
    }

    @Test
    void archiveWithoutJdk_installsNothing() throws Exception {
        publish("unexpected/layout");

        assertNothingInstalled(sierradb(), "has no JDK that runs");
    }

    @Test
    void brokenConnection_installsNothing_andTheNextStartSucceeds() throws Exception {
        dropsConnection = true;
        assertNothingInstalled(sierradb(), "cannot download");

        dropsConnection = false;
        assertStarted(sierradb());
    }

    @ParameterizedTest
    @ValueSource(strings = {"TERM", "KILL"})
    void killedInstaller_leavesNoJdk_andTheNextStartCleansUp(String signal) throws Exception {
        assumeTrue(find("flock").isPresent(), "a test of the JDK installer needs flock");
        conda("conda", "kill -" + signal + " $PPID");
        assertThat(sierradb().exitCode()).isOne();
        assertThat(cache.resolve("jdk-99")).doesNotExist();

        Files.delete(path.resolve("conda"));
        assertStarted(sierradb());
        assertThat(attempts()).hasSize(1);
    }

    @Test
    void corruptInstallation_isReplaced() throws Exception {
        assertStarted(sierradb());
        Files.delete(cache.resolve("jdk-99/bin/java"));

        assertStarted(sierradb());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void concurrentStarts_shareOneJdk(boolean hasFlock) throws Exception {
        if (hasFlock) {
            assumeTrue(find("flock").isPresent(), "a test of the JDK installer needs flock");
        } else {
            Files.deleteIfExists(path.resolve("flock"));
        }
        String launcher = checkout.resolve("bin/sierradb").toString();

        for (Running node : List.of(start(launcher), start(launcher), start(launcher))) {
            assertStarted(node.await());
        }
        assertThat(attempts()).hasSize(1);
        assertThat(requests).hasSizeBetween(2, hasFlock ? 2 : 6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"micromamba", "mamba", "conda"})
    void condaClient_isPreferred(String client) throws Exception {
        conda(client, "echo \"$@\" >\"$HOME/arguments\"");

        assertStarted(sierradb());
        assertThat(folder.resolve("my home/arguments"))
                .content()
                .endsWith("--override-channels --channel conda-forge openjdk=99\n");
        assertThat(requests).isEmpty();
    }

    @Test
    void condaFails_fallsBackToAdoptium() throws Exception {
        conda("conda", "echo no such package; exit 1");

        Result result = sierradb();

        assertStarted(result);
        assertThat(result.err()).contains("no such package", "trying Adoptium");
        assertThat(requests).hasSize(2);
    }

    @Test
    void muslLibc_downloadsAlpineBuildInsteadOfUsingConda() throws Exception {
        script(path.resolve("ldd"), "echo 'musl libc' >&2; exit 1");
        conda("conda", "");

        assertStarted(sierradb());
        assertThat(requests.getFirst()).contains("os=alpine-linux&");
    }

    @Test
    void macOs_findsJdkUnderContentsHome() throws Exception {
        platform("Darwin", "arm64");
        publish("jdk-99+1/Contents/Home");
        if (find("shasum").isPresent()) {
            Files.deleteIfExists(path.resolve("sha256sum"));
        }

        assertStarted(sierradb());
        assertThat(requests.getFirst()).contains("os=mac&architecture=aarch64&");
    }

    @Test
    void withoutCurl_usesWget() throws Exception {
        Files.deleteIfExists(path.resolve("curl"));
        Files.deleteIfExists(path.resolve("wget"));
        assertNothingInstalled(sierradb(), "requires curl or wget");

        assumeTrue(find("wget").isPresent(), "a test of the JDK installer needs wget");
        link("wget");
        assertStarted(sierradb());
    }

    @Test
    void withoutCurl_usesBusyBoxWget() throws Exception {
        assumeTrue(find("busybox").isPresent(), "a test of the JDK installer needs BusyBox");
        Files.deleteIfExists(path.resolve("curl"));
        Files.deleteIfExists(path.resolve("wget"));
        Files.createSymbolicLink(path.resolve("wget"), find("busybox").orElseThrow());

        assertStarted(sierradb());
    }

    private static void assertStarted(Result result) {
        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out()).isEqualTo("java 99\n");
    }

    private void assertOnlyHint(Result result) {
        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).startsWith(HINT);
        assertThat(requests).isEmpty();
        assertThat(cache).doesNotExist();
    }

    private void assertNothingInstalled(Result result, String reason) throws IOException {
        assertThat(result.exitCode()).isOne();
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(reason, HINT);
        assertThat(cache.resolve("jdk-99")).doesNotExist();
        assertThat(attempts()).isEmpty();
    }

    private List<Path> attempts() throws IOException {
        try (Stream<Path> files = Files.list(cache)) {
            return files.filter(file -> file.getFileName().toString().startsWith("jdk-99."))
                    .toList();
        }
    }

    private Result sierradb() throws Exception {
        return start(checkout.resolve("bin/sierradb").toString()).await();
    }

    private Running start(String... command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        return ScriptRunner.start(builder, folder);
    }

    private static Optional<Path> find(String tool) {
        return Arrays.stream(System.getenv("PATH").split(":", -1))
                .map(directory -> Path.of(directory, tool))
                .filter(Files::isRegularFile)
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Makes a tool of this machine available to the scripts; wget stands in for a missing curl. */
    private void link(String tool) throws IOException {
        Optional<Path> program = find(tool);
        if (program.isPresent()) {
            Files.createSymbolicLink(path.resolve(tool), program.get());
        } else if (tool.equals("curl")) {
            assumeTrue(find("wget").isPresent(), "a test of the JDK installer needs curl or wget");
            link("wget");
        }
    }

    private void platform(String system, String machine) throws IOException {
        script(
                path.resolve("uname"),
                "case $1 in -m) echo %2$s ;; -sm) echo %1$s %2$s ;; *) echo %1$s ;; esac"
                        .formatted(system, machine));
    }

    /** Creates a conda client that installs a JDK and then runs a command. */
    private void conda(String client, String command) throws IOException {
        script(
                path.resolve(client),
                """
                for argument; do [ "$previous" != --prefix ] || prefix=$argument; previous=$argument; done
                echo progress
                mkdir -p "$prefix/lib" && cp -R '%s' "$prefix/lib/jvm"
                %s
                """
                        .formatted(jdk(folder.resolve("conda-jdk")), command));
    }

    private static Path jdk(Path home) throws IOException {
        ScriptRunner.write(home.resolve("release"), "JAVA_VERSION=\"99.0.1\"\n");
        script(home.resolve("bin/java"), "echo java 99");
        script(home.resolve("bin/javac"), "");
        return home;
    }

    /** Makes the mock download server offer an archive with a JDK at this path. */
    private void publish(String home) throws Exception {
        Path content = Files.createTempDirectory(folder, "content");
        jdk(content.resolve(home));
        Process tar = new ProcessBuilder("tar", "-czf", "-", "-C", content.toString(), ".").start();
        archive = tar.getInputStream().readAllBytes();
        assertThat(tar.waitFor()).isZero();
        checksum = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(archive));
    }

    private String url() {
        return "http://127.0.0.1:" + adoptium.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        String request = exchange.getRequestURI().toString();
        requests.add(request);
        boolean isArchive = request.equals("/jdk-99%2B1.tar.gz");
        byte[] body = isArchive ? archive : assets().getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            int length = isArchive && dropsConnection ? body.length / 2 : body.length;
            exchange.getResponseBody().write(body, 0, length);
        }
    }

    private String assets() {
        return """
        [{
          "binary": {
            "installer": {"checksum": "1234", "link": "%1$s/jdk.pkg"},
            "package": {
              "checksum": "%2$s",
              "checksum_link": "%1$s/jdk.sha256.txt",
              "link": "%1$s/jdk-99%%2B1.tar.gz",
              "signature_link": "%1$s/jdk.sig"
            }
          },
          "source": {"link": "%1$s/sources.tar.gz"}
        }]
        """
                .formatted(url(), checksum);
    }
}
