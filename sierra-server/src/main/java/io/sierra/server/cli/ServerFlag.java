package io.sierra.server.cli;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The server's command-line flags, used by both {@link ServerArguments} and picocli. */
enum ServerFlag {
    ADMIN_ADDRESS(
            "network.admin_address",
            "IP:PORT|off",
            "HTTP address for metrics, health checks and the console. Default: 127.0.0.1 with the"
                    + " client port plus 10000.",
            "--admin-address"),
    DIR(
            "dir",
            "PATH",
            "Data directory. Default on Linux: ~/.local/share/sierradb/db.",
            "-d",
            "--dir"),
    CLIENT_ADDRESS(
            "network.client_address",
            "IP:PORT",
            "Address to listen on for clients without TLS. Default: 0.0.0.0:9090, or 127.0.0.1:9090"
                    + " with --tls-address.",
            "--client-address"),
    CLUSTER_ADDRESS(
            "network.cluster_address",
            "HOST:PORT",
            "Address to listen on for other nodes. Without --cluster-keys, the node also listens on"
                    + " this port plus 97. Default: 127.0.0.1 with port 17090 plus the node index.",
            "--cluster-address"),
    CLUSTER_INSECURE(
            "cluster.insecure",
            "true|false",
            "Allow nodes on other machines without --cluster-keys.",
            "--cluster-insecure"),
    CLUSTER_KEYS(
            "cluster.keys",
            "FILE",
            "Key file that nodes use to authenticate each other. Create the file with `sierradb"
                    + " cluster keys FILE`.",
            "--cluster-keys"),
    CONFIG(
            null,
            "FILE",
            "Configuration file (.toml, .json or .yaml). Default: sierra.toml in the working"
                    + " directory, in ~/.config/sierradb or in the config directory of the"
                    + " installation.",
            "-c",
            "--config"),
    LOG(
            null,
            "LEVEL|TARGET=LEVEL,...",
            "Log level: error, warn, info, debug, trace or off. Set the level for all loggers, or"
                    + " for one logger as in io.netty=debug.",
            "-l",
            "--log"),
    LOG_FORMAT(
            "log.format",
            "text|json",
            "Log format: lines of text or JSON objects. Default: text.",
            "--log-format"),
    NODE_COUNT(
            "node.count", "N", "Number of nodes in the cluster. Default: 1.", "-n", "--node-count"),
    NODE_INDEX(
            "node.index",
            "I",
            "Index of this node in the cluster, starting at 0.",
            "-i",
            "--node-index"),
    NODE_ZONE("node.zone", "NAME", "Availability zone of this node.", "--node-zone"),
    MDNS(
            "network.mdns",
            "true|false",
            "Discover nodes by multicast on the network of --cluster-address. You cannot combine"
                    + " this flag with --cluster-keys.",
            "--mdns"),
    PEERS(
            "network.peers",
            "HOST:PORT,...",
            "Cluster addresses of the nodes, for a cluster that spans several machines.",
            "--peers"),
    TLS_ADDRESS(
            "network.tls_address",
            "IP:PORT",
            "Address to listen on for TLS clients. Default: off.",
            "--tls-address"),
    TLS_CERTIFICATE(
            "tls.certificate",
            "FILE",
            "Server certificate (PEM), or certificate and private key (PKCS#12).",
            "--tls-certificate"),
    TLS_KEY("tls.key", "FILE", "Private key for a PEM certificate.", "--tls-key");

    private static final Map<String, ServerFlag> BY_NAME =
            Stream.of(values())
                    .flatMap(flag -> flag.names.stream().map(name -> Map.entry(name, flag)))
                    .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

    private final @Nullable String setting;
    private final String valueLabel;
    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> names;

    ServerFlag(@Nullable String setting, String valueLabel, String description, String... names) {
        this.setting = setting;
        this.valueLabel = valueLabel;
        this.description = description;
        this.names = List.of(names);
    }

    /** Returns the flag with this name, such as {@code --dir}, or null if there is none. */
    static @Nullable ServerFlag named(String name) {
        return BY_NAME.get(name);
    }

    /** Returns the configuration key that the flag overrides, or null if there is none. */
    @Nullable String setting() {
        return setting;
    }

    String valueLabel() {
        return valueLabel;
    }

    String description() {
        return description;
    }

    List<String> names() {
        return names;
    }
}
