package io.sierra.tools.remote;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoreIdentity;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.protocol.reply.ErrorReplyClassifier;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a tool. It reconnects, and repeats a command after a temporary error, so all
 * commands must be idempotent. It never continues on another store, not even on a restored one.
 */
public final class ReconnectingClient implements AutoCloseable {
    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long MAX_PAUSE_MILLIS = 2_000;

    private static final String ABORTED = ErrorCode.EXECABORT + " ";

    private final RemoteServer server;
    private final Duration reconnectTimeout;
    private final int partitionCount;
    private @Nullable RespClient client;

    /** The store of the first connection that has reported one. */
    private @Nullable StoreIdentity store;

    /** Connects, or throws at once. Later failures are retried for {@code reconnectTimeout}. */
    public ReconnectingClient(RemoteServer server, Duration reconnectTimeout) {
        this.server = server;
        this.reconnectTimeout = reconnectTimeout;
        try {
            partitionCount = connected().partitionCount();
        } catch (IOException e) {
            throw server.failure(e);
        }
    }

    private RespClient connected() throws IOException {
        RetryBackoff backoff = newBackoff();
        while (client == null) {
            try {
                client = new RespClient(server);
                requireSameStore(client.store());
                client.requestCurrentReads(); // a stale read would silently omit events
            } catch (RespValue.RefusedException e) {
                close();
                RespValue.Failed error = new RespValue.Failed(String.valueOf(e.getMessage()));
                if (!isTemporary(error)) {
                    throw e;
                }
                backoff.pause("requests", error.message());
            }
        }
        return client;
    }

    private void requireSameStore(Optional<StoreIdentity> reported) throws IOException {
        if (store == null) {
            store = reported.orElse(null);
        } else if (reported.isEmpty()) {
            throw new IOException("the node is fenced, or has not joined the cluster yet");
        } else if (!reported.get().isSameAs(store)) {
            close();
            throw new CommandFailedException(
                    "%s leads to store %s, but this command started with store %s. If the store was replaced on purpose, run the command again"
                            .formatted(server, reported.get(), store));
        }
    }

    public int partitionCount() {
        return partitionCount;
    }

    public RetryBackoff newBackoff() {
        return new RetryBackoff(reconnectTimeout);
    }

    /** Pipelines commands and returns all errors, for a caller that must order its retries. */
    public List<RespValue> send(List<List<Object>> commands) throws IOException {
        return reconnecting(connection ->
                commands.size() == 1
                        ? List.of(connection.call(commands.getFirst().toArray()))
                        : connection.callAll(commands, RespReader::read));
    }

    /** Like {@link #send(List)}, with the caller's type of reply. */
    public <T> List<T> send(List<List<Object>> commands, ReplyDecoder<T> decoder)
            throws IOException {
        return reconnecting(connection -> connection.callAll(commands, decoder));
    }

    private interface Exchange<T> {
        T runOn(RespClient connection) throws IOException;
    }

    private <T> T reconnecting(Exchange<T> exchange) throws IOException {
        @Nullable Long firstFailureNanos = null;
        for (long pause = FIRST_PAUSE_MILLIS; ; pause = nextPause(pause)) {
            try {
                return exchange.runOn(connected());
            } catch (RespValue.RefusedException e) {
                throw e;
            } catch (IOException e) {
                close();
                if (firstFailureNanos == null) {
                    firstFailureNanos = System.nanoTime();
                }
                if (System.nanoTime() - firstFailureNanos > reconnectTimeout.toNanos()) {
                    throw new CommandFailedException(
                            "lost the connection to " + server + ": " + e.getMessage(), e);
                }
                pause(pause);
            }
        }
    }

    /**
     * Starts reads that the caller will probably send next, one at a time. Discards the unused
     * replies of earlier prefetches, unless their commands are listed again.
     */
    public void prefetch(List<List<Object>> commands) {
        try {
            if (client != null) {
                client.prefetch(commands);
            }
        } catch (IOException _) {
            close(); // the next command reconnects
        }
    }

    /** Like {@link #send} for one command, but fails at the first reply that takes too long. */
    public RespValue sendWithin(Duration timeout, List<Object> command) throws IOException {
        try {
            return connected().callWithin(timeout, command.toArray());
        } catch (SocketTimeoutException e) {
            close();
            throw new CommandFailedException(server + " did not answer in time", e);
        } catch (IOException _) {
            close();
            return send(List.of(command)).getFirst();
        }
    }

    /** Like {@link #callAll}, with one command for each item. */
    public <T> Iterator<RespValue> callEach(
            List<T> items, Function<T, List<Object>> commandOf, String... expectedErrors)
            throws IOException {
        return callAll(items.stream().map(commandOf).toList(), expectedErrors).iterator();
    }

    /** Like {@link #callAll}, for one command. */
    public RespValue call(List<Object> command, String... expectedErrors) throws IOException {
        return callAll(List.of(command), expectedErrors).getFirst();
    }

    /**
     * Pipelines commands, and repeats each command that fails with a temporary error.
     *
     * @param expectedErrors the codes or first words of the errors to return as replies
     * @throws RespValue.RefusedException for any other error
     */
    public List<RespValue> callAll(List<List<Object>> commands, String... expectedErrors)
            throws IOException {
        List<RespValue> replies = new ArrayList<>(send(commands));
        for (int i = 0; i < replies.size(); i++) {
            if (replies.get(i) instanceof RespValue.Failed error) {
                replies.set(i, retry(commands.get(i), error, expectedErrors));
            }
        }
        return replies;
    }

    private RespValue retry(List<Object> command, RespValue failure, String... expectedErrors)
            throws IOException {
        RetryBackoff backoff = newBackoff();
        RespValue reply = failure;
        while (reply instanceof RespValue.Failed error && isTemporary(error)) {
            backoff.pause(
                    command.getFirst().equals("EAPPEND") ? "appends" : "requests", error.message());
            reply = send(List.of(command)).getFirst();
        }
        if (reply instanceof RespValue.Failed error
                && Stream.of(expectedErrors).noneMatch(error.message()::startsWith)) {
            throw RespValue.unexpected(error);
        }
        return reply;
    }

    public static boolean isTemporary(RespValue.Failed error) {
        if (error.message().startsWith(ABORTED)) {
            return isTemporary(new RespValue.Failed(error.message().substring(ABORTED.length())));
        }
        return (ErrorCode.isTemporary(error.code())
                        && !ErrorReplyClassifier.isSealed(error.message()))
                || ErrorCode.isOutcomeUnknown(error.code())
                || ErrorReplyClassifier.isDiskFull(error.message())
                || error.message().startsWith(ErrorReplyClassifier.TOO_MANY_CLIENTS);
    }

    static long nextPause(long pauseMillis) {
        return Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    }

    public static void pause(long millis) throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
            client = null;
        }
    }
}
