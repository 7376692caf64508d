package io.sierra.crash;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Gives the Kafka connector TLS ports, and a user that can read only the selected streams. */
final class RestrictedConnectorAccess {
    /** The offset from a node's client port, within the port range of the cluster. */
    private static final int TLS_PORT_OFFSET = 20;

    private static final String USER = "kafka";
    private static final String PASSWORD = "test-password";
    private static final int TIMEOUT_MILLIS = 15_000;

    private final ClusterUnderTest cluster;
    private final Path keyStore;
    private final Path passwordFile;
    private final Path certificate;

    RestrictedConnectorAccess(ClusterUnderTest cluster, Path directory) {
        this.cluster = cluster;
        this.keyStore = directory.resolve("server.p12");
        this.passwordFile = directory.resolve("server.password");
        this.certificate = directory.resolve("server.crt");
    }

    /** Starts the cluster, and returns the connector's settings. */
    Map<String, String> startCluster() throws IOException, InterruptedException {
        enableTls();
        cluster.start();
        cluster.awaitMembers();
        createUser();
        String addresses =
                cluster.nodes().stream()
                        .map(RestrictedConnectorAccess::tlsAddressOf)
                        .collect(Collectors.joining(","));
        return Map.ofEntries(
                Map.entry("sierra.addresses", addresses),
                Map.entry("sierra.tls.enabled", "true"),
                Map.entry("sierra.tls.ca.location", certificate.toString()),
                Map.entry("sierra.username", USER),
                Map.entry("sierra.password", PASSWORD),
                Map.entry("sierra.stream.prefixes", NumberedEventWriter.PREFIX));
    }

    private void enableTls() throws IOException, InterruptedException {
        Files.writeString(passwordFile, PASSWORD);
        keytool("-genkeypair", "-keyalg", "EC", "-dname", "CN=test", "-ext", "san=ip:127.0.0.1");
        keytool("-exportcert", "-rfc", "-file", certificate.toString());
        for (ClusterNode node : cluster.nodes()) {
            node.set("SIERRA_NETWORK_TLS_ADDRESS", tlsAddressOf(node));
            node.set("SIERRA_TLS_CERTIFICATE", keyStore.toString());
            node.set("SIERRA_TLS_PASSWORD_FILE", passwordFile.toString());
        }
    }

    private void keytool(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("-keystore", keyStore.toString(), "-storepass", PASSWORD));
        ShellCommandRunner.run(command.toArray(String[]::new));
    }

    private void createUser() throws InterruptedException {
        List<Object> command = new ArrayList<>(List.of("ACL", "SETUSER", USER));
        command.addAll(List.of("on", ">" + PASSWORD, "+@read", "+@connection"));
        command.addAll(List.of("%R~" + NumberedEventWriter.PREFIX + "*", "%R~$erased"));
        try (FailoverClient client = cluster.newClient(TIMEOUT_MILLIS)) {
            client.callWithRetry(command);
        }
    }

    private static String tlsAddressOf(ClusterNode node) {
        InetSocketAddress plain = node.address();
        return NodeLocation.text(
                new InetSocketAddress(plain.getAddress(), plain.getPort() + TLS_PORT_OFFSET));
    }
}
