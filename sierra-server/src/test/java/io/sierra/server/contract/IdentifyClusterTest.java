package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.NodeProof;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a client can check one node with what another node has reported. */
@SystemTest
final class IdentifyClusterTest {
    @Test
    void nodeProvesItsIdentityBeforeALogin(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 2, 2)) {
            cluster.startAll();
            try (RespClient trusted = cluster.connect(0);
                    RespClient discovered = cluster.connect(1)) {
                String clusterId = find("cluster_id\r\n\\$36\r\n(\\S+)", trusted.call("HELLO"));
                String upSince =
                        find(
                                "cluster_node_1:\\S*up_since_millis=(\\d+)",
                                trusted.call("INFO", "cluster"));
                String proof =
                        NodeProof.of(clusterId, 1, Long.parseLong(upSince), "abc".getBytes(UTF_8));
                trusted.call("ACL", "SETUSER", "default", "resetpass", ">secret");
                discovered.call("RESET");

                assertThat(discovered.call("HELLO")).startsWith("-NOAUTH ");
                assertThat(discovered.call("EIDENTIFY", "abc")).contains(proof);
                assertThat(discovered.call("EIDENTIFY", "abd")).doesNotContain(proof);
                assertThat(trusted.call("EIDENTIFY", "abc")).doesNotContain(proof);
                assertThat(discovered.call("EIDENTIFY", "")).startsWith("-ERR the challenge");
                assertThat(discovered.call("EIDENTIFY", "x".repeat(129)))
                        .startsWith("-ERR the challenge");
            }
        }
    }

    private static String find(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
        return matcher.group(1);
    }
}
