package io.sierra.client.internal.connection;

import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.resp.ExpectedNode;
import io.sierra.client.resp.MinimumServerVersion;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoreIdentity;
import io.sierra.client.resp.TlsSockets;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections to nodes and authenticates. At an address that the application has not listed,
 * the node must prove its identity first.
 *
 * @param tls null for plain text
 * @param user null to skip authentication
 * @param name the client name shown to operators; may be empty
 * @param lastUsed the IP address that last worked, by host name
 * @param discovers false to use only the listed addresses
 * @param discovered the server process that must answer at each discovered address
 * @param guard decides which nodes belong to the client's store
 * @param readModes decides how each connection reads
 */
public record NodeConnector(
        @Nullable SSLContext tls,
        @Nullable String user,
        String password,
        String name,
        UnreachableNodeTracker unreachable,
        Map<String, InetAddress> lastUsed,
        boolean discovers,
        Map<NodeAddress, ExpectedNode> discovered,
        StoreGuard guard,
        ReadMode.Selector readModes) {
    static final int TIMEOUT_MILLIS = 3_000;

    /** The TCP keepalive time. Shorter than load balancers' idle timeouts (usually minutes). */
    private static final int KEEP_ALIVE_SECONDS = 30;

    /** Codes of handshake errors that a retry cannot fix. */
    private static final Set<String> PERMANENT =
            Set.of("WRONGPASS", "NOAUTH", "NOPERM", "DENIED", "NOPROTO");

    /**
     * An authenticated connection.
     *
     * @param index the node's index, or -1 if not reported
     * @param clusterId empty unless the node is an active member of a cluster
     * @param timeMillis see {@link #timeOf}
     */
    public record OpenedConnection(
            RespConnection connection,
            Socket socket,
            int partitions,
            int index,
            String clusterId,
            ReadMode readMode,
            long timeMillis) {}

    /** Thrown if the handshake fails permanently, as for a wrong password or a too old node. */
    public static final class LoginRejectedException extends IOException {
        private static final long serialVersionUID = 1L;

        LoginRejectedException(String message) {
            super(message);
        }
    }

    /** Creates the connector of a client that lists the addresses {@code nodes}. */
    public static NodeConnector of(
            @Nullable SSLContext tls,
            @Nullable String user,
            String password,
            String name,
            List<NodeAddress> nodes,
            boolean discovers,
            boolean readsLocally,
            @Nullable String clusterId) {
        return new NodeConnector(
                tls,
                user,
                password,
                name,
                new UnreachableNodeTracker(nodes),
                new ConcurrentHashMap<>(),
                discovers,
                new ConcurrentHashMap<>(),
                new StoreGuard(nodes, clusterId),
                new ReadMode.Selector(readsLocally));
    }

    /** Connects and authenticates, allowing {@link #TIMEOUT_MILLIS} for each step. */
    public OpenedConnection open(NodeAddress node) throws IOException {
        return open(node, TIMEOUT_MILLIS);
    }

    public OpenedConnection open(NodeAddress node, int timeoutMillis) throws IOException {
        try {
            long start = System.nanoTime();
            OpenedConnection opened = openAny(node, addressesOf(node.host()), timeoutMillis);
            unreachable.onOpened(node, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
            return opened;
        } catch (IOException e) {
            unreachable.onFailed(node, e);
            guard.onFailed(node, e);
            throw e;
        }
    }

    /** Starts to find out which store the listed addresses lead to. */
    public void askListed() {
        guard.askListed(this::probe);
    }

    /** Connects in the background, only so that the guard learns where the address leads. */
    void probe(NodeAddress node) {
        DaemonThreads.start(
                "sierra-client-probe",
                () -> {
                    try {
                        open(node).connection().close();
                    } catch (IOException e) {
                        // The failure has been recorded.
                    }
                });
    }

    /** Tries each IP address of the node's host, starting with the address that last worked. */
    OpenedConnection openAny(NodeAddress node, List<InetAddress> resolved, int timeoutMillis)
            throws IOException {
        List<InetAddress> addresses = new ArrayList<>(resolved);
        InetAddress last = lastUsed.get(node.host());
        if (last != null && addresses.remove(last)) {
            addresses.add(0, last);
        }
        IOException failure = new IOException("no node address to connect to");
        for (InetAddress address : addresses) {
            try {
                OpenedConnection opened = open(node, address, timeoutMillis);
                lastUsed.put(node.host(), address);
                return opened;
            } catch (StoreGuard.TieException e) {
                throw e;
            } catch (IOException e) {
                // A node's answer explains more than a refusal at the host's next address.
                boolean hasAnswer =
                        failure instanceof StoreGuard.OtherStoreException
                                || failure instanceof StoreGuard.NotReadyException;
                failure = hasAnswer ? failure : e;
            }
        }
        throw failure;
    }

    private static List<InetAddress> addressesOf(String host) throws IOException {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            throw new IOException("unknown host", e);
        }
    }

    private OpenedConnection open(NodeAddress node, InetAddress address, int timeoutMillis)
            throws IOException {
        Socket socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            socket.setKeepAlive(true);
            if (socket.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
                socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
            }
            socket.setSoTimeout(timeoutMillis + unreachable.extraMillis());
            socket.connect(new InetSocketAddress(address, node.port()), timeoutMillis);
            Socket secured =
                    tls == null ? socket : TlsSockets.begin(tls, socket, node.host(), "tls(…)");
            if (!guard.isListed(node)) {
                expectedAt(node).verify(secured);
            }
            RespConnection connection = new RespConnection(socket, secured);
            RespValue hello = hello(connection);
            int partitions = partitionsOf(hello);
            Optional<RespValue.Failed> tooOld = MinimumServerVersion.check(connection);
            if (tooOld.isPresent()) {
                throw new LoginRejectedException(tooOld.get().message());
            }
            int index = indexOf(hello);
            String clusterId = textOf(hello, "cluster_id");
            guard.admit(node, StoreIdentity.of(hello.asDictionary()), socket, this::probe);
            ReadMode readMode = readModes.select(connection, hello.asDictionary());
            socket.setSoTimeout(0);
            return new OpenedConnection(
                    connection, socket, partitions, index, clusterId, readMode, timeOf(hello));
        } catch (SSLPeerUnverifiedException e) {
            socket.close();
            throw new LoginRejectedException("TLS handshake failed: " + e.getMessage());
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private ExpectedNode expectedAt(NodeAddress address) throws IOException {
        ExpectedNode expected = discovered.get(address);
        if (expected == null) {
            throw new IOException("the address is neither listed nor discovered");
        }
        return expected;
    }

    private RespValue hello(RespConnection connection) throws IOException {
        List<Object> words = new ArrayList<>(List.of("HELLO", "3"));
        if (user != null) {
            words.addAll(List.of("AUTH", user, password));
        }
        if (!name.isEmpty()) {
            words.addAll(List.of("SETNAME", name));
        }
        try {
            return connection.call(words.toArray());
        } catch (EOFException | SocketException e) {
            String hint =
                    tls == null
                            ? "if the server requires TLS, call tls() on the builder"
                            : "if the server requires a client certificate, supply one with"
                                    + " tls(SSLContext)";
            throw new IOException(e.getMessage() + " (" + hint + ")", e);
        }
    }

    private static int indexOf(RespValue hello) throws IOException {
        return hello.asDictionary().entries().get("node") instanceof RespValue.Int number
                ? Math.toIntExact(number.value())
                : -1;
    }

    /** Returns the node's time in a reply to {@code HELLO}, or 0 before release 0.12.0. */
    public static long timeOf(RespValue hello) throws IOException {
        return hello.asDictionary().entries().get("time") instanceof RespValue.Int millis
                ? millis.value()
                : 0;
    }

    private static String textOf(RespValue hello, String field) throws IOException {
        return Objects.toString(hello.asDictionary().entries().get(field), "");
    }

    private static int partitionsOf(RespValue hello) throws IOException {
        if (hello instanceof RespValue.Failed rejection) {
            if (rejection.code().equals("NOAUTH")) { // the server's Redis-style text mentions HELLO
                throw new LoginRejectedException(
                        "NOAUTH the server requires a password: call login(user, password) on the"
                                + " builder");
            }
            throw PERMANENT.contains(rejection.code())
                    ? new LoginRejectedException(rejection.message())
                    : new IOException(rejection.message());
        }
        if (hello instanceof RespValue.Dictionary server
                && server.entries().get("num_partitions") instanceof RespValue.Int number) {
            return Math.toIntExact(number.value());
        }
        throw new LoginRejectedException(
                "ERR not a SierraDB server: the HELLO reply has no partition count");
    }
}
