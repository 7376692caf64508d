package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the ids that HELLO reports. Each list has the store's id, followed by its ancestors. */
@IntegrationTest
final class StoreIdsTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(1 << 20);

    private @TempDir Path home;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--dir DIR",
                "--address ADDRESS",
                "--address ADDRESS --take-over --yes --keep-days 1"
            })
    void eachRestore_isANewStoreThatDescendsFromTheSourceOfItsBackup(String source)
            throws IOException {
        List<String> original = serve("original", "backup first " + source);
        assertThat(original).hasSize(1).isEqualTo(serve("original"));
        run("restore first --dir child");
        run("restore first --dir sibling");

        List<String> child = serve("child", "backup second " + source);
        run("restore second --dir grandchild");

        assertDescends(child, original);
        assertDescends(serve("sibling"), original);
        assertThat(serve("sibling")).isNotEqualTo(child);
        assertDescends(serve("grandchild"), child);
    }

    @Test
    void targetWithBackupsOfTwoStores_namesTheSourceOfEach() throws IOException {
        List<String> original = serve("original", "backup target --dir DIR");
        String oldest = filesOf("target", ".json").getFirst().replace(".json", "");
        run("restore target --dir child");
        List<String> child = serve("child", "backup target --dir DIR", "backup target --dir DIR");

        run("restore target --dir old --backup " + oldest);
        run("restore target --dir new");

        assertDescends(serve("old"), original);
        assertDescends(serve("new"), child);
        assertThat(filesOf("target", ".lineage")).hasSize(1);
    }

    /** Without its file, the target is like one that an earlier release has written. */
    @Test
    void standbyAfterATakeover_descendsFromTheNewOwner_evenWithACorruptFile() throws IOException {
        String backup = "backup target --address ADDRESS --take-over --yes --keep-days 1";
        var _ = serve("original", backup);
        run("restore target --dir child");
        List<String> child = serve("child", backup);
        run("restore target --dir standby --prepare");
        run("restore target --dir standby");
        String file = filesOf("target", ".lineage").getFirst();
        Files.writeString(home.resolve("target/manifests/" + file), "corrupt");
        run("restore target --dir other");

        assertDescends(serve("standby"), child);
        assertDescends(serve("other"), child);
    }

    @Test
    void drill_hasNoAncestorsUntilItIsPromoted() throws IOException {
        List<String> original = serve("original", "backup target --dir DIR");
        run("restore target --dir copy --drill");
        List<String> drill = serve("copy");

        Files.delete(home.resolve("copy/drill"));

        assertThat(drill).hasSize(1).isNotEqualTo(original);
        assertThat(serve("copy")).containsExactly(drill.getFirst(), original.getFirst());
    }

    @Test
    void corruptFile_isReportedByVerify_andChangesNoId() throws IOException {
        var _ = serve("original", "backup target --dir DIR");
        run("restore target --dir child");
        List<String> child = serve("child");

        Files.writeString(home.resolve("child/store-lineage"), "corrupt");

        assertThat(serve("child")).isEqualTo(child);
        assertThat(CommandLineResult.of(home, "verify", "--dir", "child").toString())
                .contains("store-lineage is corrupt: the server ignores the file");
    }

    @Test
    @SystemTest
    void ancestors_surviveGrowthRestoresAndARecovery() throws Exception {
        List<String> single = serve("grown/node0");
        List<String> grown =
                serveCluster(
                        "grown",
                        "backup files --dir grown/node2",
                        "backup events --address ADDRESS");
        assertDescends(grown, single);
        run("restore events --dir fromEvents");
        assertDescends(serve("fromEvents"), grown);

        run("restore files --dir restored/node0");
        List<String> restored = serve("restored/node0");
        assertDescends(restored, grown);
        List<String> cluster = serveCluster("restored");
        assertDescends(cluster, restored);

        run("cluster recover --yes --dir restored/node1");
        List<String> recovered = serve("restored/node1", "backup last --address ADDRESS");
        assertDescends(recovered, cluster);
        run("restore last --dir copy");
        assertDescends(serve("copy"), recovered);
    }

    @Test
    @SystemTest
    void clusterOfAnEmptyServer_descendsFromIt_andKeepsItsIdsAfterARestart() throws Exception {
        List<String> single;
        try (RealServer server = RealServer.with(STORE, home.resolve("new/node0"));
                RespClient client = new RespClient(server.address())) {
            single = idsOf(client);
        }

        List<String> ids = serveCluster("new");

        assertDescends(ids, single);
        assertThat(serveCluster("new")).isEqualTo(ids);
    }

    @Test
    void nodeThatHasNotJoined_reportsNoId() throws IOException {
        try (RealCluster cluster = new RealCluster(home, 3, 3)) {
            cluster.start(1);

            assertThat(idsOf(cluster, 1)).containsExactly("");
        }
    }

    @Test
    @SystemTest
    void clusterInADrill_hasNoAncestorsUntilOneNodePromotesIt() throws Exception {
        List<String> original = serve("original", "backup target --dir DIR");
        run("restore target --dir drill/node0 --drill");
        List<String> drill = serveCluster("drill");
        assertThat(drill).hasSize(1);

        Files.delete(home.resolve("drill/node1/drill"));

        try (RealCluster cluster = new RealCluster(home.resolve("drill"), 3, 3)) {
            cluster.store = STORE;
            cluster.startAll();
            RealCluster.awaitValue("the number of ids", () -> idsOf(cluster, 2).size(), 3);
            assertThat(idsOf(cluster, 2))
                    .startsWith(drill.getFirst())
                    .endsWith(original.getFirst());
        }
    }

    private static void assertDescends(List<String> child, List<String> parent) {
        assertThat(child).doesNotHaveDuplicates();
        assertThat(child.subList(1, child.size())).isEqualTo(parent);
    }

    /** Starts a single server, appends an event, runs the commands, and returns the ids. */
    private List<String> serve(String directory, String... commands) throws IOException {
        try (RealServer server = RealServer.with(STORE, home.resolve(directory));
                RespClient client = new RespClient(server.address())) {
            assertThat(client.call("EAPPEND", "order-1", "Changed")).doesNotStartWith("-");
            String address = "127.0.0.1:" + server.address().getPort();
            for (String command : commands) {
                run(command.replace("DIR", directory).replace("ADDRESS", address));
            }
            return idsOf(client);
        }
    }

    /** Starts three nodes, runs the commands, and returns the ids that all nodes report first. */
    private List<String> serveCluster(String directory, String... commands) throws Exception {
        try (RealCluster cluster = new RealCluster(home.resolve(directory), 3, 3)) {
            cluster.store = STORE;
            for (int node = 0; node < 3; node++) {
                cluster.start(node);
            }
            List<String> ids = awaitIds(cluster, 2);
            assertThat(awaitIds(cluster, 1)).isEqualTo(ids);
            assertThat(awaitIds(cluster, 0)).isEqualTo(ids);
            cluster.startAll();
            for (String command : commands) {
                run(command.replace("ADDRESS", cluster.address(1)));
            }
            return ids;
        }
    }

    private static List<String> awaitIds(RealCluster cluster, int node) throws Exception {
        RealCluster.awaitValue(
                "the lack of an id", () -> idsOf(cluster, node).getFirst().isEmpty(), false);
        return idsOf(cluster, node);
    }

    private static List<String> idsOf(RealCluster cluster, int node) throws IOException {
        try (RespClient client = cluster.connect(node)) {
            return idsOf(client);
        }
    }

    private static List<String> idsOf(RespClient client) throws IOException {
        RespReply hello = RespReply.parse(client.call("HELLO", "3"));
        List<String> ids = new ArrayList<>(List.of(hello.get("store_id").string()));
        hello.get("store_ancestors").elements().forEach(id -> ids.add(id.string()));
        return ids;
    }

    private List<String> filesOf(String target, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(home.resolve(target).resolve("manifests"))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(suffix))
                    .toList();
        }
    }

    private void run(String line) {
        CommandLineResult result = CommandLineResult.of(home, line.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
    }
}
