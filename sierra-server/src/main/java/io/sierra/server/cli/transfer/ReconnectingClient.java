package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that reconnects automatically. Only for idempotent requests, because a request is
 * sent again if its reply is lost.
 */
final class ReconnectingClient implements AutoCloseable {
    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long MAX_PAUSE_MILLIS = 2_000;

    private final RemoteServer server;
    private final Duration reconnectTimeout;
    private @Nullable RespClient client;

    /** An idempotent request. */
    @FunctionalInterface
    interface Request<T> {
        T send(RespClient client) throws IOException;
    }

    /**
     * Connects to the server.
     *
     * @param reconnectTimeout how long to keep reconnecting after the connection breaks
     * @throws CommandFailedException if the first connection attempt fails
     */
    ReconnectingClient(RemoteServer server, Duration reconnectTimeout) {
        this.server = server;
        this.reconnectTimeout = reconnectTimeout;
        try {
            client = new RespClient(server);
        } catch (IOException e) {
            throw server.failure(e);
        }
    }

    /**
     * Sends a request and returns its result, reconnecting and retrying as needed.
     *
     * @throws CommandFailedException if reconnecting times out
     * @throws RespValue.RefusedException if the server returns an error
     */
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
