package io.sierra.tools.remote;

import io.sierra.client.resp.MinimumServerVersion;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoreIdentity;
import io.sierra.server.state.UserAccountStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** A blocking, authenticated connection to a server. */
public final class RespClient implements AutoCloseable {
    /** Replaces the server's NOAUTH error, which copies Redis and confusingly mentions HELLO. */
    private static final String NO_PASSWORD =
            "NOAUTH the server requires a password: set "
                    + Credentials.VARIABLE
                    + ", and add --user for a user other than default";

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private final Socket socket;
    private final RespConnection connection;
    private final int partitionCount;
    private final String clusterId;
    private final Optional<StoreIdentity> store;
    private final boolean readsLocally;

    /**
     * The prefetched commands whose replies are still to be read, and the replies that were read.
     */
    private final Deque<List<Object>> unread = new ArrayDeque<>();

    private final Map<List<Object>, RespValue> prefetched = new HashMap<>();

    public RespClient(RemoteServer server) throws IOException {
        this(server, DEFAULT_TIMEOUT);
    }

    /** Connects and logs in; the timeout applies to connecting and to each reply. */
    public RespClient(RemoteServer server, Duration timeout) throws IOException {
        socket = server.connect(Math.toIntExact(timeout.toMillis()));
        try {
            connection = new RespConnection(socket, server.secure(socket));
            RespValue.Dictionary hello = hello(server);
            partitionCount = Math.toIntExact(hello.number("num_partitions"));
            clusterId = Objects.toString(hello.entries().get("cluster_id"), "");
            store = StoreIdentity.of(hello);
            readsLocally = String.valueOf(hello.entries().get("reads")).equals("local");
            Optional<RespValue.Failed> tooOld = MinimumServerVersion.check(connection);
            if (tooOld.isPresent()) {
                throw RespValue.unexpected(tooOld.get());
            }
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /** Logs in and returns the server's description. */
    private RespValue.Dictionary hello(RemoteServer server) throws IOException {
        try {
            RespValue reply = call(server.credentials().hello());
            if (reply instanceof RespValue.Failed error
                    && error.code().equals("NOAUTH")
                    && !error.message().contains(UserAccountStream.NO_PASSWORD)) {
                reply = new RespValue.Failed(NO_PASSWORD);
            }
            return reply.asDictionary();
        } catch (EOFException | SocketException e) {
            String hint =
                    server.tls() == null
                            ? "if the port requires TLS, add --tls"
                            : "if the server requires a client certificate, add --cert";
            throw new IOException("%s (%s)".formatted(e.getMessage(), hint), e);
        }
    }

    public int partitionCount() {
        return partitionCount;
    }

    /** Returns the cluster's id; empty unless the server is an active member of a cluster. */
    public String clusterId() {
        return clusterId;
    }

    /** Returns the server's store, or nothing if the node is fenced or has not joined. */
    Optional<StoreIdentity> store() {
        return store;
    }

    /** Runs a command and returns its reply as text. An error reply is thrown as an IOException. */
    public String ask(Object... command) throws IOException {
        return switch (call(command)) {
            case RespValue.Text text -> text.toString();
            case RespValue other -> throw RespValue.unexpected(other);
        };
    }

    /** Overrides a node's local reads. A user without the permission keeps the node's choice. */
    void requestCurrentReads() throws IOException {
        if (readsLocally
                && call("READWRITE") instanceof RespValue.Failed error
                && !error.code().equals("NOPERM")) {
            throw RespValue.unexpected(error);
        }
    }

    /** Sends one command, given as strings or byte arrays, and waits for its reply. */
    public RespValue call(Object... arguments) throws IOException {
        List<Object> command = List.of(arguments);
        while (!unread.isEmpty() && !prefetched.containsKey(command)) {
            readNextPrefetched();
        }
        RespValue reply = prefetched.remove(command);
        return reply != null ? reply : connection.call(arguments);
    }

    /**
     * Sends a few short commands, whose replies {@link #call} returns once. Keeps the earlier ones
     * that are listed again, and discards the others.
     */
    void prefetch(List<List<Object>> commands) throws IOException {
        if (!commands.containsAll(unread)) {
            readPrefetched();
        }
        prefetched.keySet().retainAll(commands);
        List<List<Object>> added =
                commands.stream()
                        .filter(command ->
                                !unread.contains(command) && !prefetched.containsKey(command))
                        .toList();
        unread.addAll(added);
        sendAll(added);
    }

    private void readPrefetched() throws IOException {
        while (!unread.isEmpty()) {
            readNextPrefetched();
        }
    }

    private void readNextPrefetched() throws IOException {
        prefetched.put(unread.remove(), connection.reader().read());
    }

    /**
     * Pipelines commands and returns their replies in order. A separate thread sends the commands,
     * because client and server could deadlock on full buffers if replies were not read meanwhile.
     */
    <T> List<T> callAll(List<List<Object>> commands, ReplyDecoder<T> decoder) throws IOException {
        readPrefetched();
        Thread sender = Thread.ofVirtual().start(() -> sendAll(commands));
        List<T> replies = new ArrayList<>(commands.size());
        try {
            while (replies.size() < commands.size()) {
                replies.add(decoder.read(connection.reader()));
            }
            return replies;
        } catch (IOException e) {
            close();
            throw e;
        } finally {
            awaitEndOf(sender);
        }
    }

    private void sendAll(List<List<Object>> commands) {
        try {
            for (List<Object> command : commands) {
                connection.write(command);
            }
            connection.flush();
        } catch (IOException _) {
            close(); // makes the reading thread fail
        }
    }

    private static void awaitEndOf(Thread thread) throws IOException {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Sends a command with its own timeout. The connection is unusable after a failure. */
    RespValue callWithin(Duration timeout, Object... command) throws IOException {
        int usualMillis = socket.getSoTimeout();
        socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
        RespValue reply = call(command);
        socket.setSoTimeout(usualMillis);
        return reply;
    }

    /** Returns the elements of an array, or throws if the value has another type. */
    static List<RespValue> elementsOf(RespValue value) throws IOException {
        if (value instanceof RespValue.Array(List<RespValue> elements)) {
            return elements;
        }
        throw RespValue.unexpected(value);
    }

    @Override
    public void close() {
        connection.close();
    }
}
