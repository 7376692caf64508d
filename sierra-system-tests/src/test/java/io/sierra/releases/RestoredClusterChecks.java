package io.sierra.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;

/** Checks what a cluster stores if it was restored from a backup, and has run with a password. */
final class RestoredClusterChecks {
    private static final String ADMINISTRATOR = "administrator";
    private static final String PASSWORD = "administrator-secret";

    /** Greater than the restored sequences, and smaller than any jump. */
    private static final long SEQUENCE_IN_JUMP = 1_000_000;

    private final Deployment deployment;

    RestoredClusterChecks(Deployment deployment) {
        this.deployment = deployment;
    }

    /** Stores the user who can log in while the user {@code default} is locked. */
    static void createAdministrator(JsonConnection server) throws Exception {
        server.call("ACL", "SETUSER", ADMINISTRATOR, "on", ">" + PASSWORD, "~*", "+@all");
    }

    /** Each node requires a login although it has no password setting. */
    void checkLoginAndRemoveIt() throws Exception {
        for (int node = 0; node < deployment.nodeCount(); node++) {
            InetSocketAddress address = deployment.address(node);
            assertThatThrownBy(() -> ping(address)).hasMessageStartingWith("NOAUTH");
        }
        try (JsonConnection administrator =
                new JsonConnection(deployment.address(0), ADMINISTRATOR, PASSWORD)) {
            administrator.call("ACL", "SETUSER", "default", "nopass");
        }
        for (int node = 0; node < deployment.nodeCount(); node++) {
            InetSocketAddress address = deployment.address(node);
            Await.until("node " + node + " needs no login", () -> isOpen(address));
        }
    }

    void checkCells() throws Exception {
        assertThat(info()).contains("cluster_cells:0+1+2,3+4+5");
    }

    void checkHeldDeadlines() throws Exception {
        assertThat(info()).contains("restore_holds_deadlines:1");
    }

    void checkSequenceJumps() throws Exception {
        try (JsonConnection server = new JsonConnection(deployment.address(0))) {
            for (int partition = 0; partition < Deployment.PARTITIONS; partition++) {
                Object[] read = {"EPREAD", "PARTITIONS", partition, SEQUENCE_IN_JUMP};
                assertThatThrownBy(() -> server.call(read)).hasMessageStartingWith("DIVERGED");
            }
        }
    }

    private String info() throws Exception {
        try (JsonConnection server = new JsonConnection(deployment.address(0))) {
            return server.call("INFO", "everything").asText();
        }
    }

    private static boolean isOpen(InetSocketAddress address) throws Exception {
        try {
            ping(address);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static void ping(InetSocketAddress address) throws Exception {
        try (JsonConnection anonymous = new JsonConnection(address)) {
            anonymous.call("PING");
        }
    }
}
