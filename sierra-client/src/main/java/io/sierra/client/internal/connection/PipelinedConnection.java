package io.sierra.client.internal.connection;

import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A connection on which many callers have commands in flight; replies arrive in request order. One
 * thread writes the buffered commands and another reads the replies. Neither waits for the other,
 * because the server stops reading from a client that does not read.
 */
final class PipelinedConnection {
    private static final String ABORTED = "EXECABORT ";
    private static final byte[] READWRITE = RespConnection.encode(List.of("READWRITE"));
    private static final byte[] READONLY = RespConnection.encode(List.of("READONLY"));

    /** Callers block while more than this many bytes are buffered. */
    private static final int MAX_BUFFERED_BYTES = 16 << 20;

    /** How long a busy connection may be silent before it is considered dropped. */
    private static final long BUSY_SILENCE_NANOS = 5_000_000_000L;

    /** Replaces the other limits for a trim, which can wait six seconds for consumer groups. */
    private static final long WAITING_SILENCE_NANOS = 8_000_000_000L;

    private static final int INITIAL_BUFFER_BYTES = 1 << 13;

    /** The largest write buffer that is reused. */
    private static final int MAX_RETAINED_BYTES = 1 << 20;

    /** The most bytes written to the socket at once. */
    private static final int SLICE_BYTES = 1 << 18;

    private final NodeConnectionPool session;
    private final String name;
    private final Object lock = new Object();

    /** Calls that await a reply, in the order in which they were sent. */
    private final Queue<SentCall> inFlight = new ConcurrentLinkedQueue<>();

    /** Completes with the socket connection, or empty if this is closed before connecting. */
    private final CompletableFuture<Optional<RespConnection>> connection =
            new CompletableFuture<>();

    // Guarded by lock. The buffer holds the commands in the same order as inFlight.
    private byte[] sendBuffer = new byte[INITIAL_BUFFER_BYTES];
    private int bufferedBytes;
    private @Nullable SentCall firstBuffered;
    private boolean isWriterIdle;

    private @Nullable IOException closeReason;

    /** Null until the handshake has ended. Calls are buffered only then. Guarded by lock. */
    private @Nullable ReadMode readMode;

    /** The size of the commands that wait for the handshake. Guarded by lock. */
    private long waitingBytes;

    /** Written by the reader thread. */
    @Published private volatile LastActivity lastActivity = LastActivity.now(/* isReply= */ false);

    /** When the socket last accepted a slice of a long write. Written by the writer thread. */
    @Published private volatile long lastWriteProgressNanos = System.nanoTime();

    /** A call and when it was sent here. The same call may also be on other connections. */
    private record SentCall(RemoteCall<?> call, long nanos) {}

    /** When the node last sent data. {@code isReply} is false for the initial handshake. */
    private record LastActivity(long nanos, boolean isReply) {
        static LastActivity now(boolean isReply) {
            return new LastActivity(System.nanoTime(), isReply);
        }
    }

    PipelinedConnection(NodeConnectionPool session, String name) {
        this.session = session;
        this.name = name;
        DaemonThreads.start(name, this::connectAndRead);
    }

    /**
     * Buffers a command for sending, or reports it as lost if the connection is closed.
     *
     * @param timeoutNanos how long to wait for space in the buffer
     */
    void send(RemoteCall<?> call, long timeoutNanos) {
        IOException ended;
        synchronized (lock) {
            awaitBufferSpace(timeoutNanos);
            ended = closeReason;
            if (ended == null) {
                SentCall sent = new SentCall(call, System.nanoTime());
                inFlight.add(sent);
                if (readMode == null) {
                    waitingBytes += call.command.length;
                } else {
                    buffer(sent, readMode);
                }
            }
        }
        if (ended != null) {
            session.onLost(call, ended, /* wasSent= */ false);
        }
    }

    private void awaitBufferSpace(long timeoutNanos) {
        long since = System.nanoTime();
        try {
            while (waitingBytes + bufferedBytes > MAX_BUFFERED_BYTES && closeReason == null) {
                long leftNanos = timeoutNanos - (System.nanoTime() - since);
                if (leftNanos <= 0) {
                    return;
                }
                lock.wait(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // also ends the caller's wait for the reply
        }
    }

    private void buffer(SentCall sent, ReadMode mode) {
        if (mode.needsSwitch(sent.call())) {
            add(sent, READWRITE);
            add(sent, sent.call().command);
            add(sent, READONLY);
        } else {
            add(sent, sent.call().commandIn(mode));
        }
    }

    private void add(SentCall sent, byte[] command) {
        if (bufferedBytes == 0) {
            firstBuffered = sent;
        }
        if (isWriterIdle) {
            isWriterIdle = false;
            lock.notifyAll();
        }
        int needed = bufferedBytes + command.length;
        if (needed > sendBuffer.length) {
            sendBuffer = Arrays.copyOf(sendBuffer, Math.max(needed, 2 * sendBuffer.length));
        }
        System.arraycopy(command, 0, sendBuffer, bufferedBytes, command.length);
        bufferedBytes = needed;
    }

    private void connectAndRead() {
        try {
            OpenedConnection handshake = session.open();
            RespConnection opened = handshake.connection();
            if (!connection.complete(Optional.of(opened))) {
                opened.close();
                return;
            }
            lastActivity = LastActivity.now(/* isReply= */ false);
            synchronized (lock) {
                readMode = handshake.readMode();
                waitingBytes = 0;
                inFlight.forEach(sent -> buffer(sent, handshake.readMode()));
            }
            DaemonThreads.start(name + "-writer", () -> write(opened));
            while (true) {
                readReply(opened.reader(), handshake.readMode());
            }
        } catch (IOException e) {
            close(e);
        } catch (RuntimeException e) {
            close(new IOException(e.toString(), e));
        }
    }

    private void write(RespConnection opened) {
        byte[] written = new byte[INITIAL_BUFFER_BYTES]; // swapped with the send buffer
        try {
            while (true) {
                byte[] commands;
                int length;
                SentCall first;
                synchronized (lock) {
                    while (bufferedBytes == 0 && closeReason == null) {
                        isWriterIdle = true;
                        lock.wait();
                    }
                    if (closeReason != null) {
                        return;
                    }
                    commands = sendBuffer;
                    length = bufferedBytes;
                    first = Objects.requireNonNull(firstBuffered);
                    sendBuffer = written;
                    bufferedBytes = 0;
                    lock.notifyAll();
                }
                for (int start = 0; start < length; start += SLICE_BYTES) {
                    if (start > 0) {
                        onSliceWritten(first);
                    }
                    opened.write(commands, start, Math.min(SLICE_BYTES, length - start));
                }
                opened.flush();
                yieldToCallers(first);
                written =
                        commands.length > MAX_RETAINED_BYTES
                                ? new byte[INITIAL_BUFFER_BYTES]
                                : commands;
            }
        } catch (IOException e) {
            close(e);
        } catch (InterruptedException e) {
            close(new IOException("interrupted", e));
        }
    }

    /**
     * Keeps a long write from counting as silence, since the node cannot reply to an incomplete
     * command. Earlier unanswered commands get no extra time.
     *
     * @param first the first of the commands being written
     */
    private void onSliceWritten(SentCall first) {
        SentCall oldest = inFlight.peek();
        if (oldest != null && oldest.nanos() - first.nanos() >= 0) {
            lastWriteProgressNanos = System.nanoTime();
        }
    }

    /**
     * Yields to callers whose replies just arrived, so that on a busy machine the next write
     * batches their commands. A single caller would only lose time, so it is exempt.
     *
     * @param first the first of the commands just written
     */
    @SuppressWarnings("ThreadPriorityCheck") // the scheduler affects only throughput
    private void yieldToCallers(SentCall first) {
        SentCall oldest = inFlight.peek();
        if (oldest != null && !oldest.equals(first)) {
            Thread.yield();
        }
    }

    private void readReply(RespReader in, ReadMode mode) throws IOException {
        int kind = in.peek();
        lastActivity = LastActivity.now(/* isReply= */ true); // before the caller can send again
        if (kind == '>') {
            in.skip();
            return;
        }
        SentCall sent = inFlight.peek();
        if (sent == null) {
            throw new ProtocolException(
                    "protocol error: received a reply without a pending request");
        }
        if (mode.needsSwitch(sent.call())) {
            in.skip(); // READWRITE
            readResult(sent, in);
            in.skip(); // READONLY
        } else {
            readResult(sent, in);
        }
    }

    private void readResult(SentCall sent, RespReader in) throws IOException {
        RemoteCall<?> call = sent.call();
        String first = call.readLeadingReplies(in);
        if (in.peek() == '-') {
            String last = in.error();
            if (inFlight.remove(sent)) { // otherwise the connection was closed and the call resent
                session.onRejected(call, first == null ? withoutAbort(last) : first);
            }
            return;
        }
        try {
            call.read(in);
        } catch (ProtocolException e) {
            session.onUnreadable(call, e); // a retry would not help
            throw e;
        }
        if (inFlight.remove(sent)) {
            session.onReply(call);
        }
    }

    /** Strips the {@code EXECABORT} prefix, exposing the error that aborted the transaction. */
    private static String withoutAbort(String rejection) {
        return rejection.startsWith(ABORTED) ? rejection.substring(ABORTED.length()) : rejection;
    }

    /** Closes the connection. Its calls in flight are retried elsewhere. */
    void close(IOException reason) {
        synchronized (lock) {
            if (closeReason != null) {
                return;
            }
            closeReason = reason;
            lock.notifyAll();
        }
        connection.complete(Optional.empty());
        Optional<RespConnection> open = connection.join();
        open.ifPresent(RespConnection::close);
        session.onEnd(reason);
        for (SentCall sent = inFlight.poll(); sent != null; sent = inFlight.poll()) {
            session.onLost(sent.call(), reason, /* wasSent= */ open.isPresent());
        }
    }

    /** Returns true once the handshake has ended. */
    boolean isOpen() {
        return connection.isDone();
    }

    List<RemoteCall<?>> unfinishedCalls() {
        return inFlight.stream()
                .<RemoteCall<?>>map(SentCall::call)
                .filter(call -> !call.result.isDone())
                .toList();
    }

    boolean isIdle() {
        return inFlight.isEmpty();
    }

    /** Returns how long the oldest call in flight has waited, or 0. */
    long oldestNanos(long now) {
        SentCall oldest = inFlight.peek();
        return oldest == null ? 0 : now - oldest.nanos();
    }

    /** Returns the call whose reply comes next, or null. */
    @Nullable RemoteCall<?> oldestCall() {
        SentCall oldest = inFlight.peek();
        return oldest == null ? null : oldest.call();
    }

    /** Returns true if the connection once delivered replies but now appears to be dropped. */
    boolean isSilent() {
        SentCall oldest = inFlight.peek();
        LastActivity activity = lastActivity;
        return oldest != null
                && activity.isReply()
                && silentNanos(System.nanoTime()) > maxSilenceNanos(oldest, activity);
    }

    private static long maxSilenceNanos(SentCall oldest, LastActivity activity) {
        if (oldest.call().mayWait) {
            return WAITING_SILENCE_NANOS;
        }
        // Idle connections get dropped silently; on a busy one, the node is more likely just slow.
        boolean wasIdle = oldest.nanos() - activity.nanos() > 0;
        return wasIdle ? RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS : BUSY_SILENCE_NANOS;
    }

    /** Returns the calls that are safe to resend. Each is returned once, and stays in flight. */
    List<RemoteCall<?>> takeResendable(Predicate<RemoteCall<?>> filter) {
        List<RemoteCall<?>> unanswered = new ArrayList<>();
        for (SentCall sent : inFlight) {
            RemoteCall<?> call = sent.call();
            if (call.keyHash != RemoteCall.UNKNOWN && !call.wasResent && filter.test(call)) {
                call.wasResent = true;
                call.mayHaveExecuted = true;
                unanswered.add(call);
            }
        }
        return unanswered;
    }

    /** Returns how long calls have been in flight without any sign of progress. */
    long silentNanos(long now) {
        return Math.min(
                oldestNanos(now),
                Math.min(now - lastActivity.nanos(), now - lastWriteProgressNanos));
    }

    /** Removes a call that still waits for the handshake. Returns false if it is too late. */
    private boolean withdraw(SentCall sent) {
        synchronized (lock) {
            if (readMode == null && inFlight.remove(sent)) {
                waitingBytes -= sent.call().command.length;
            }
            return readMode == null;
        }
    }

    /** Fails calls that have timed out. Their replies are still consumed when they arrive. */
    void expire(RetryingCommandSender dispatcher, long now) {
        for (SentCall sent : inFlight) {
            RemoteCall<?> call = sent.call();
            if (now - call.startedNanos > dispatcher.timeoutNanos() && !call.result.isDone()) {
                if (!withdraw(sent)) {
                    call.mayHaveExecuted = true;
                }
                String rejection = call.lastRejection;
                String cause = rejection == null ? "" : " after \"" + rejection + "\"";
                dispatcher.fail(call, "timed out waiting for a reply" + cause);
            }
        }
    }
}
