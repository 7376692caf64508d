package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.Settings;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.testing.IntegrationTest;
import io.sierra.tools.CommandFailedException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests startup and shutdown from the command line, with a stub server. */
@IntegrationTest
final class RunServerCommandTest {
    @TempDir Path home;
    private final List<String> calls = new ArrayList<>();
    private final List<Settings> launched = new ArrayList<>();
    private final StopSignal stopSignal = new StubStopSignal();
    private int restarts;
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    /** A stop signal that installs no signal handlers in the test JVM. */
    private static final class StubStopSignal extends StopSignal {
        @Override
        void install() {}
    }

    @BeforeEach
    void listenToLog() {
        log.start();
        logger().addAppender(log);
        logger().setAdditive(false); // keeps the build's output quiet
        stopSignal.receive("SIGTERM");
    }

    @AfterEach
    void stopListening() {
        logger().detachAppender(log);
        logger().setAdditive(true);
        RuntimeLogSettings.apply(RuntimeLogSettings.LevelDirective.parse("info"));
    }

    @Test
    void stopSignal_stopsTheServerAndExitsWith0() {
        CommandLineResult run = run("--dir", "d", "--client-address", "127.0.0.1:0");

        assertThat(run).isEqualTo(new CommandLineResult(0, "", ""));
        assertThat(calls).containsExactly("launch", "close");
        assertThat(lines()).hasSize(3);
        assertThat(lines().getFirst())
                .matches(
                        "INFO ready to receive connections on 127\\.0\\.0\\.1:4711: data in "
                                + home.resolve("d")
                                + ", 32 partitions, sync always, started in \\d+ ms");
        assertThat(lines().get(1)).isEqualTo("INFO received SIGTERM, stopping");
        assertThat(lines().getLast()).isEqualTo("INFO stopped");
    }

    /** An empty node restarts to adopt its cluster's layout. */
    @Test
    void start_restartRequested_relaunchesServer() throws Exception {
        assertThat(stopSignal.await()).isEqualTo("SIGTERM");
        restarts = 1;

        assertThat(run().exitCode()).isZero();

        assertThat(calls).containsExactly("launch", "close", "launch", "close");
        assertThat(lines()).endsWith("INFO received SIGTERM, stopping", "INFO stopped");
    }

    @Test
    void start_clusterNode_logsNodeIndexAndClusterAddress() {
        run("--dir", "d", "--node-index", "1", "--node-count", "3", "--client-address", "a:1");

        assertThat(lines().getFirst())
                .contains(", sync always, node 1 of 3 at 127.0.0.1:17091, started in ");
    }

    @Test
    void start_flags_overrideFileAndEnvironment() throws Exception {
        Files.writeString(home.resolve("my.toml"), "sync.policy = \"os\"\ndir = \"f\"");

        CommandLineResult run =
                CommandLineResult.of(
                        home,
                        Map.of("SIERRA_BUCKET_COUNT", "8"),
                        this::launch,
                        stopSignal,
                        "-c",
                        "my.toml",
                        "-d",
                        "flag",
                        "-n",
                        "1",
                        "-i",
                        "0",
                        "--mdns",
                        "false",
                        "--cluster-address",
                        "/ip4/0.0.0.0/tcp/0");

        assertThat(run.exitCode()).isZero();
        Settings settings = launched.getFirst();
        assertThat(settings.directory()).isEqualTo(home.resolve("flag"));
        assertThat(settings.bucket().count()).isEqualTo(8);
        assertThat(settings.sync().policy()).isEqualTo(SyncPolicy.OS);
    }

    @Test
    void start_intervalSyncPolicy_logsWarning() throws Exception {
        Files.writeString(home.resolve("sierra.toml"), "[sync]\npolicy = \"interval\"");

        run();

        assertThat(lines().getFirst())
                .startsWith("WARN SYNC POLICY IS interval: A CRASH OF THE MACHINE LOSES")
                .contains(" 5 ms");
    }

    @Test
    void start_invalidSettings_exitsWith1AndListsThemAll() {
        CommandLineResult run = run("--client-address", "x", "--node-count", "3");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .startsWith("sierradb: 2 invalid settings:\n")
                .contains("network.client_address = x (--client-address): must be ")
                .contains("node.count = 3 (--node-count): requires node.index");
        assertThat(calls).isEmpty();
    }

    @Test
    void start_cannotListen_exitsWith1AndOneLineError() {
        ServerLauncher busy =
                _ -> {
                    throw new CommandFailedException("cannot listen on 0.0.0.0:9090: in use");
                };

        CommandLineResult run = CommandLineResult.of(home, Map.of(), busy, stopSignal);

        assertThat(run)
                .isEqualTo(
                        new CommandLineResult(
                                1, "", "sierradb: cannot listen on 0.0.0.0:9090: in use\n"));
    }

    @Test
    void invalidUsage_exitsWith2() {
        assertThat(run("--no-such-flag").exitCode()).isEqualTo(2);
        assertThat(run("extra").exitCode()).isEqualTo(2);
        assertThat(run("--mdns").exitCode()).isEqualTo(2);
        assertThat(run("import").exitCode()).isEqualTo(2);
        CommandLineResult level = run("--log", "loud");
        assertThat(level.exitCode()).isEqualTo(2);
        assertThat(level.err()).contains("'loud' must be a level or target=level");
        assertThat(calls).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    -debug                    | unknown command or flag '-debug'
                    -dir=data                 | unknown command or flag '-dir=data'
                    restore,x,-drill          | unknown flag '-drill'
                    export,-output=x          | unknown flag '-output=x'
                    --dir,verify              | if 'verify' is the value, write --dir=verify
                    -d,help                   | --dir has no value before the command help
                    --node-zone,stats         | --node-zone has no value before the command stats
                    --dir,                    | the value of --dir is empty
                    --peers,                  | the value of --peers is empty
                    backup,                   | the value of TARGET is empty
                    --dir,--foo               | if that is the name, write './--foo'
                    --dir,-                   | must not start with -
                    --node-zone,--foo         | must not start with -
                    restore,x,--dir,--dril    | must not start with -
                    --dir,--foo,restore,x     | must not start with -
                    export,--output,--foo     | must not start with -
                    --dir=~/data              | must not start with ~
                    --dir,${DATA}             | must not start with $
                    """)
    void mistypedFlag_isAUsageError(String words, String problem) {
        CommandLineResult run = run(words.split(",", -1));

        assertThat(run.err()).contains(problem);
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(calls).isEmpty();
        assertThat(home).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"--dir=verify, verify", "--dir ./verify, verify", "-d ./-x, -x", "-d=data, data"})
    void unusualDirectoryName_canBeWrittenExplicitly(String line, String directory) {
        assertThat(run(line.split(" ")).exitCode()).isZero();
        assertThat(launched.getFirst().directory()).isEqualTo(home.resolve(directory));
    }

    @Test
    void invalidUsage_printsShortError() {
        assertThat(run("fooo").err())
                .isEqualTo("sierradb: unknown command or flag 'fooo'\nsee sierradb --help\n");
        assertThat(run("verfy").err())
                .startsWith("sierradb: unknown command or flag 'verfy'\n")
                .contains("Did you mean", "verify")
                .endsWith("see sierradb --help\n");
        assertThat(run("verify", "--fast").err())
                .startsWith("sierradb: unknown flag '--fast'\n")
                .endsWith("see sierradb verify --help\n");
        assertThat(run("--mdns").err())
                .isEqualTo(
                        "sierradb: missing required parameter for option '--mdns'"
                                + " (true|false)\nsee sierradb --help\n");
        assertThat(run("--log", "loud").err())
                .startsWith("sierradb: --log: 'loud' must be a level")
                .hasLineCount(2);
        assertThat(run("backup").err()).contains("TARGET").hasLineCount(2);
        assertThat(run("scrub", "--bytes-per-second", "0").err()).hasLineCount(2);
    }

    @Test
    void helpAndVersion_exitWith0() {
        CommandLineResult help = run("--help");
        assertThat(help.exitCode()).isZero();
        assertThat(help.out())
                .contains("--dir", "--client-address", "--cluster-address", "--config", "--log")
                .contains("--node-count", "--node-index", "--mdns", "--peers", "import", "export")
                .containsPattern("this\\s+port\\s+plus\\s+97");
        assertThat(run("-V").out()).contains("wire-compatible with SierraDB 0.3.1");
        assertThat(run("import", "--help").exitCode()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "import",
                "export",
                "verify",
                "scrub",
                "backup",
                "restore",
                "repair",
                "reindex",
                "find",
                "dump",
                "stats",
                "cluster",
                "cluster keys"
            })
    void subcommandHelp_hasExamplesAndExitCodes(String command) {
        assertThat(run((command + " --help").split(" ")).out())
                .contains("Examples:\n  sierradb " + command, "Exit codes:\n  0 ");
    }

    @Test
    void logFlag_setsLoggerLevels() {
        run("--log", "warn,io.example=debug");

        assertThat(logger().getLevel()).hasToString("WARN");
        assertThat(context().getLogger("io.sierra").getLevel()).hasToString("WARN");
        assertThat(context().getLogger("io.example").getLevel()).hasToString("DEBUG");
        assertThat(lines()).isEmpty();
    }

    private CommandLineResult run(String... arguments) {
        return CommandLineResult.of(home, Map.of(), this::launch, stopSignal, arguments);
    }

    private ServerLauncher.RunningServer launch(ServerConfig config) {
        Settings settings = config.settings();
        calls.add("launch");
        launched.add(settings);
        return new ServerLauncher.RunningServer() {
            @Override
            public InetSocketAddress address() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), 4711);
            }

            @Override
            public void onRestartNeeded(Runnable restart) {
                if (launched.size() <= restarts) {
                    restart.run();
                }
                stopSignal.receive("SIGTERM");
            }

            @Override
            public void close() {
                calls.add("close");
            }
        };
    }

    private List<String> lines() {
        return log.list.stream()
                .map(event -> event.getLevel() + " " + event.getFormattedMessage())
                .toList();
    }

    private static LoggerContext context() {
        return (LoggerContext) LoggerFactory.getILoggerFactory();
    }

    private static ch.qos.logback.classic.Logger logger() {
        return context().getLogger("sierradb");
    }
}
