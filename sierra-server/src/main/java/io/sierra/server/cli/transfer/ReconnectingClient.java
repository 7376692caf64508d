package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A connection that reconnects and resends automatically, so all requests must be idempotent. */
final class ReconnectingClient implements AutoCloseable {
    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long MAX_PAUSE_MILLIS = 2_000;

    private final RemoteServer server;
    private final Duration reconnectTimeout;
    private @Nullable RespClient client;

    @FunctionalInterface
    interface Request<T> {
        T send(RespClient client) throws IOException;
    }

    /** Connects, or throws at once. Later failures are retried for {@code reconnectTimeout}. */
    ReconnectingClient(RemoteServer server, Duration reconnectTimeout) {
        this.server = server;
        this.reconnectTimeout = reconnectTimeout;
        try {
            client = new RespClient(server);
        } catch (IOException e) {
            throw server.failure(e);
        }
    }

    /** Sends a request, reconnecting until the timeout. An error reply is thrown, not retried. */
    <T> T ask(Request<T> request) throws IOException {
        @Nullable Long firstFailureNanos = null;
        for (long pause = FIRST_PAUSE_MILLIS; ; pause = nextPause(pause)) {
            try {
                RespClient current = client;
                if (current == null) {
                    current = new RespClient(server);
                    client = current;
                }
                return request.send(current);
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

    /** Sends commands in a pipeline, and repeats each one that fails with a temporary error. */
    List<RespValue> callAll(List<List<Object>> commands, RetryBackoff backoff) throws IOException {
        List<RespValue> replies = new ArrayList<>(ask(current -> current.callAll(commands)));
        for (int i = 0; i < replies.size(); i++) {
            Object[] command = commands.get(i).toArray();
            while (replies.get(i) instanceof RespValue.Failed error
                    && ImportBatch.isTemporary(error)) {
                backoff.pause(error.message());
                replies.set(i, ask(current -> current.call(command)));
            }
            backoff.onProgress();
        }
        return replies;
    }

    static long nextPause(long pauseMillis) {
        return Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    }

    static void pause(long millis) throws IOException {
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
