package io.sierra.client.internal.connection;

import io.sierra.client.resp.StoreIdentity;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits only connections to the client's store, so that the client never mixes the data of two
 * stores. {@link StoreVote} chooses the first store, and {@link StoreChoice} its successors.
 * Thread-safe.
 */
public final class StoreGuard {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** How long the start waits for the other addresses once one has led to a store. */
    private static final long VOTE_SECONDS = 2;

    /** Thrown for a node that is fenced or has not joined, unless the client names a cluster. */
    public static final class NotReadyException extends IOException {
        private static final long serialVersionUID = 1L;
        private static final String MESSAGE =
                "the node is fenced, or has not joined the cluster yet";

        NotReadyException() {
            super(MESSAGE);
        }
    }

    /** Thrown if no store has most of the listed addresses. */
    public static final class TieException extends IOException {
        private static final long serialVersionUID = 1L;

        TieException(String message) {
            super(message);
        }
    }

    /** Thrown for a node of another store. The message names the address. */
    static final class OtherStoreException extends IOException {
        private static final long serialVersionUID = 1L;

        OtherStoreException(String message) {
            super(message);
        }
    }

    private record Start(StoreVote vote, CountDownLatch end) {}

    private final List<NodeAddress> listed;

    /** The only cluster that the application accepts, or null. */
    private final @Nullable String clusterId;

    // Guarded by this.
    private final Map<Socket, NodeAddress> admitted = new LinkedHashMap<>();
    private final Map<Socket, NodeAddress> monitored = new LinkedHashMap<>();
    private final Set<NodeAddress> beingAsked = new HashSet<>();
    private final Set<String> logged = new HashSet<>();
    private @Nullable Start start;
    private @Nullable StoreChoice choice;
    private int moves;

    StoreGuard(List<NodeAddress> listed, @Nullable String clusterId) {
        this.listed = listed.stream().distinct().toList();
        this.clusterId = clusterId;
    }

    boolean isListed(NodeAddress address) {
        return listed.contains(address);
    }

    /**
     * Throws unless the client may use a connection. The first call waits for the vote. An admitted
     * socket is closed when the client moves to a successor.
     *
     * @param store empty if the node is not ready
     * @param prober connects to an address in the background
     */
    void admit(
            NodeAddress address,
            Optional<StoreIdentity> store,
            Socket socket,
            Consumer<NodeAddress> prober)
            throws IOException {
        if (clusterId != null) {
            requireCluster(address, store, clusterId);
            return;
        }
        if (store.isEmpty()) {
            throw new NotReadyException();
        }
        Start joined = vote(address, store.get(), prober);
        if (joined != null) {
            await(joined);
        }
        admitOwn(address, store.get(), socket);
    }

    private synchronized void requireCluster(
            NodeAddress address, Optional<StoreIdentity> store, String expected)
            throws IOException {
        beingAsked.remove(address);
        String actual =
                store.orElseThrow(() -> new IOException(NotReadyException.MESSAGE)).clusterId();
        if (!actual.equals(expected)) {
            throw new IOException(
                    "the node belongs to cluster %s, but this client uses cluster %s: correct clusterId or the addresses, and restart the application"
                            .formatted(actual.isEmpty() ? "(none)" : actual, expected));
        }
    }

    /** Casts a vote, and returns the start to wait for; null if the client has a store. */
    private synchronized @Nullable Start vote(
            NodeAddress address, StoreIdentity store, Consumer<NodeAddress> prober) {
        beingAsked.remove(address);
        if (choice != null) {
            return null;
        }
        Start joined = start;
        if (joined == null) {
            joined = new Start(new StoreVote(listed), new CountDownLatch(1));
            start = joined;
            ask(listed.stream().filter(other -> !other.equals(address)).toList(), prober);
        }
        count(joined, address, Optional.of(store));
        return joined;
    }

    private void count(Start running, NodeAddress address, Optional<StoreIdentity> answer) {
        running.vote.record(address, answer);
        if (running.vote.isDecided()) {
            finish(running);
        }
    }

    private void finish(Start running) {
        if (running.equals(start)) {
            start = null;
            running.vote.winner().ifPresent(store -> choice = new StoreChoice(listed, store));
            running.end.countDown();
        }
    }

    private void await(Start joined) throws IOException {
        try {
            var unused = joined.end.await(VOTE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
        synchronized (this) {
            finish(joined);
            if (choice == null) {
                throw new TieException(logOnce(joined.vote.describeTie()));
            }
        }
    }

    private synchronized void admitOwn(NodeAddress address, StoreIdentity store, Socket socket)
            throws IOException {
        StoreChoice chosen = Objects.requireNonNull(choice);
        record(chosen, address, Optional.of(store));
        if (!store.isSameAs(chosen.own())) {
            String message =
                    "%s leads to store %s, but this client uses store %s. If the store was replaced on purpose, restart the application"
                            .formatted(address, store, chosen.own());
            throw new OtherStoreException(
                    chosen.leadsToSuccessor(address) ? message : logOnce(message));
        }
        admitted.put(socket, address);
    }

    private String logOnce(String message) {
        if (logged.add(message)) {
            LOG.log(Level.WARNING, message);
        }
        return message;
    }

    /** Records that an attempt to connect has failed. */
    synchronized void onFailed(NodeAddress address, IOException reason) {
        if (reason instanceof OtherStoreException || reason instanceof TieException) {
            return; // the answer has been recorded
        }
        beingAsked.remove(address);
        if (choice != null) {
            record(choice, address, Optional.empty());
        } else if (start != null) {
            count(start, address, Optional.empty());
        }
    }

    private void record(StoreChoice chosen, NodeAddress address, Optional<StoreIdentity> answer) {
        forgetClosed();
        chosen.record(address, answer);
        StoreIdentity before = chosen.own();
        if (chosen.followSuccessor(new HashSet<>(monitored.values()))) {
            LOG.log(
                    Level.WARNING,
                    "this client has moved from store {0} to its successor {1}",
                    before,
                    chosen.own());
            moves++;
            admitted.keySet().forEach(StoreGuard::close);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }

    private void forgetClosed() {
        admitted.keySet().removeIf(Socket::isClosed);
        monitored.keySet().removeIf(Socket::isClosed);
    }

    /**
     * Counts an admitted socket as a working connection until it is closed. A consumer's socket
     * does not qualify, because nothing notices its end while the handler is busy.
     */
    synchronized void onMonitored(NodeAddress address, Socket socket) {
        if (choice != null) {
            monitored.put(socket, address);
        }
    }

    /** Returns how often the client has moved to a successor. */
    synchronized int moves() {
        return moves;
    }

    /** Asks the listed addresses at once, so that a silent one does not delay the vote. */
    synchronized void askListed(Consumer<NodeAddress> prober) {
        if (listed.size() > 1 && clusterId == null) {
            ask(listed, prober);
        }
    }

    /**
     * Asks the addresses again if the client has no working connection at a listed one, and either
     * uses discovered nodes or has seen a successor.
     */
    synchronized void recheck(Consumer<NodeAddress> prober) {
        forgetClosed();
        if (choice == null || monitored.values().stream().anyMatch(this::isListed)) {
            return;
        }
        if (choice.hasSuccessor()) {
            ask(choice.addresses(), prober);
        } else if (!admitted.values().stream().allMatch(this::isListed)) {
            ask(listed, prober);
        }
    }

    /** Probes each address that is not being probed yet. */
    synchronized void ask(List<NodeAddress> addresses, Consumer<NodeAddress> prober) {
        for (NodeAddress address : addresses) {
            if (beingAsked.add(address)) {
                prober.accept(address);
            }
        }
    }
}
