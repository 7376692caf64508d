package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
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
import org.jspecify.annotations.Nullable;

/**
 * A connection on which many callers have commands in flight; replies arrive in request order. One
 * thread writes the buffered commands and another reads the replies. Neither waits for the other,
 * because the server stops reading from a client that does not read.
 */
final class Pipeline {
    private static final String ABORTED = "EXECABORT ";

    /** Callers block while more than this many bytes are buffered. */
    private static final int MAX_WAITING_BYTES = 16 << 20;

    /** How long a busy connection may be silent before it is considered dropped. */
    private static final long BUSY_NANOS = 5_000_000_000L;

    private static final int FIRST_BYTES = 1 << 13;

    /** The largest write buffer that is reused. */
    private static final int KEPT_BYTES = 1 << 20;

    /** The most bytes written to the socket at once. */
    private static final int SLICE_BYTES = 1 << 18;

    private final Session session;
    private final String name;
    private final Object lock = new Object();

    /** Calls that await a reply, in the order in which they were sent. */
    private final Queue<Sent> owed = new ConcurrentLinkedQueue<>();

    /** Completes with the socket connection, or empty if this is closed before connecting. */
    private final CompletableFuture<Optional<RespConnection>> connection =
            new CompletableFuture<>();

    // Guarded by lock. The buffer holds the commands in the same order as inFlight.
    private byte[] waiting = new byte[FIRST_BYTES];
    private int waitingLength;
    private @Nullable Sent firstWaiting;
    private boolean isWriterIdle;
    private @Nullable IOException end;

    /** Written by the reader thread. */
    @Published private volatile Heard lastHeard = Heard.now(/* isAnswer= */ false);

    /** When the socket last accepted a slice of a long write. Written by the writer thread. */
    @Published private volatile long takenNanos = System.nanoTime();

    /** A call and when it was sent here. The same call may also be on other connections. */
    private record Sent(Call<?> call, long nanos) {}

    /** When the node last sent data. {@code isAnswer} is false for the initial handshake. */
    private record Heard(long nanos, boolean isAnswer) {
        static Heard now(boolean isAnswer) {
            return new Heard(System.nanoTime(), isAnswer);
        }
    }

    Pipeline(Session session, String name) {
        this.session = session;
        this.name = name;
        start(this::connectAndRead, name);
    }

    private static void start(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Buffers a command for sending, or reports it as lost if the connection is closed.
     *
     * @param patienceNanos how long to wait for space in the buffer
     */
    void send(Call<?> call, long patienceNanos) {
        IOException ended;
        synchronized (lock) {
            awaitRoom(patienceNanos);
            ended = end;
            if (ended == null) {
                Sent sent = new Sent(call, System.nanoTime());
                owed.add(sent);
                if (waitingLength == 0) {
                    firstWaiting = sent;
                }
                add(call.command);
                if (isWriterIdle) {
                    isWriterIdle = false;
                    lock.notifyAll();
                }
            }
        }
        if (ended != null) {
            session.onLost(call, ended, /* wasSent= */ false);
        }
    }

    private void awaitRoom(long patienceNanos) {
        long since = System.nanoTime();
        try {
            while (waitingLength > MAX_WAITING_BYTES && end == null) {
                long leftNanos = patienceNanos - (System.nanoTime() - since);
                if (leftNanos <= 0) {
                    return;
                }
                lock.wait(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // also ends the caller's wait for the reply
        }
    }

    private void add(byte[] command) {
        int needed = waitingLength + command.length;
        if (needed > waiting.length) {
            waiting = Arrays.copyOf(waiting, Math.max(needed, 2 * waiting.length));
        }
        System.arraycopy(command, 0, waiting, waitingLength, command.length);
        waitingLength = needed;
    }

    private void connectAndRead() {
        try {
            RespConnection opened = session.open();
            if (!connection.complete(Optional.of(opened))) {
                opened.close();
                return;
            }
            lastHeard = Heard.now(/* isAnswer= */ false);
            start(() -> write(opened), name + "-writer");
            while (true) {
                readAnswer(opened.reader());
            }
        } catch (IOException e) {
            close(e);
        } catch (RuntimeException e) {
            close(new IOException(e.toString(), e));
        }
    }

    private void write(RespConnection opened) {
        byte[] written = new byte[FIRST_BYTES]; // swapped with the send buffer
        try {
            while (true) {
                byte[] commands;
                int length;
                Sent first;
                synchronized (lock) {
                    while (waitingLength == 0 && end == null) {
                        isWriterIdle = true;
                        lock.wait();
                    }
                    if (end != null) {
                        return;
                    }
                    commands = waiting;
                    length = waitingLength;
                    first = Objects.requireNonNull(firstWaiting);
                    waiting = written;
                    waitingLength = 0;
                    lock.notifyAll();
                }
                for (int start = 0; start < length; start += SLICE_BYTES) {
                    if (start > 0) {
                        onSliceTaken(first);
                    }
                    opened.write(commands, start, Math.min(SLICE_BYTES, length - start));
                }
                opened.flush();
                letOthersCall(first);
                written = commands.length > KEPT_BYTES ? new byte[FIRST_BYTES] : commands;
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
    private void onSliceTaken(Sent first) {
        Sent oldest = owed.peek();
        if (oldest != null && oldest.nanos() - first.nanos() >= 0) {
            takenNanos = System.nanoTime();
        }
    }

    /**
     * Yields to callers whose replies just arrived, so that on a busy machine the next write
     * batches their commands. A single caller would only lose time, so it is exempt.
     *
     * @param first the first of the commands just written
     */
    @SuppressWarnings("ThreadPriorityCheck") // the scheduler affects only throughput
    private void letOthersCall(Sent first) {
        Sent oldest = owed.peek();
        if (oldest != null && !oldest.equals(first)) {
            Thread.yield();
        }
    }

    private void readAnswer(RespReader in) throws IOException {
        int kind = in.peek();
        lastHeard = Heard.now(/* isAnswer= */ true); // before the caller can send again
        if (kind == '>') {
            in.skip();
            return;
        }
        Sent sent = owed.peek();
        if (sent == null) {
            throw new ProtocolException("received a reply without a pending request");
        }
        Call<?> call = sent.call();
        String first = call.readFirst(in);
        if (in.peek() == '-') {
            String last = in.error();
            String refusal = first == null ? withoutAbort(last) : first;
            if (owed.remove(sent)) { // otherwise the connection was closed and the call resent
                session.onRefused(call, refusal);
            }
            return;
        }
        try {
            call.read(in);
        } catch (ProtocolException e) {
            session.onUnreadable(call, e); // a retry would not help
            throw e;
        }
        if (owed.remove(sent)) {
            session.onAnswered(call);
        }
    }

    /** Strips the {@code EXECABORT} prefix, exposing the error that aborted the transaction. */
    private static String withoutAbort(String refusal) {
        return refusal.startsWith(ABORTED) ? refusal.substring(ABORTED.length()) : refusal;
    }

    /** Closes the connection. Its calls in flight are retried elsewhere. */
    void close(IOException reason) {
        synchronized (lock) {
            if (end != null) {
                return;
            }
            end = reason;
            lock.notifyAll();
        }
        connection.complete(Optional.empty());
        Optional<RespConnection> open = connection.join();
        open.ifPresent(RespConnection::close);
        session.onEnd(reason);
        for (Sent sent = owed.poll(); sent != null; sent = owed.poll()) {
            session.onLost(sent.call(), reason, /* wasSent= */ open.isPresent());
        }
    }

    boolean isIdle() {
        return owed.isEmpty();
    }

    /** Returns how long the oldest call in flight has waited, or 0. */
    long oldestNanos(long now) {
        Sent oldest = owed.peek();
        return oldest == null ? 0 : now - oldest.nanos();
    }

    /**
     * Returns the appends that are queued behind the oldest call and have a different partition
     * key. Each is returned only once, and also stays in flight here.
     */
    List<Call<?>> takeHeldUp() {
        List<Call<?>> heldUp = new ArrayList<>();
        Sent first = owed.peek();
        for (Sent sent : owed) {
            Call<?> call = sent.call();
            if (first != null
                    && call.isAppend()
                    && call.keyHash != first.call().keyHash
                    && !call.hasOvertaken) {
                call.hasOvertaken = true;
                call.mayBeDone = true; // if one copy is rejected, the other may still succeed
                heldUp.add(call);
            }
        }
        return heldUp;
    }

    /** Returns true if the connection once delivered replies but now appears to be dropped. */
    boolean isSilent() {
        Sent oldest = owed.peek();
        Heard heard = lastHeard;
        // Idle connections get dropped silently; on a busy one, the node is more likely just slow.
        boolean wasIdle = oldest != null && oldest.nanos() - heard.nanos() > 0;
        return heard.isAnswer()
                && silentNanos(System.nanoTime()) > (wasIdle ? Calls.SILENCE_NANOS : BUSY_NANOS);
    }

    /** Returns the calls that are safe to resend. Each is returned once, and stays in flight. */
    List<Call<?>> takeUnanswered() {
        List<Call<?>> unanswered = new ArrayList<>();
        for (Sent sent : owed) {
            Call<?> call = sent.call();
            if (call.keyHash != Call.UNKNOWN && !call.isSentAgain) {
                call.isSentAgain = true;
                call.mayBeDone = true;
                unanswered.add(call);
            }
        }
        return unanswered;
    }

    /** Returns how long calls have been in flight without any sign of progress. */
    long silentNanos(long now) {
        return Math.min(oldestNanos(now), Math.min(now - lastHeard.nanos(), now - takenNanos));
    }

    /** Fails calls that have timed out. Their replies are still consumed when they arrive. */
    void expire(Calls calls, long now) {
        for (Sent sent : owed) {
            Call<?> call = sent.call();
            if (now - call.startedNanos > calls.patienceNanos() && !call.answer.isDone()) {
                call.mayBeDone = true;
                calls.giveUp(call, "timed out waiting for a reply");
            }
        }
    }
}
