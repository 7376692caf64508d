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
 * A connection on which many callers have commands under way; answers come in the same order. One
 * thread writes all waiting commands at once, another one reads. Neither waits for the other,
 * because the server stops reading from clients that do not read.
 */
final class Pipeline {
    private static final String ABORTED = "EXECABORT ";

    /** Limit of waiting bytes; above it callers wait until the node has accepted some. */
    private static final int MAX_WAITING_BYTES = 16 << 20;

    /** Silence after which a connection in use is taken for a dropped one. */
    private static final long BUSY_NANOS = 5_000_000_000L;

    private static final int FIRST_BYTES = 1 << 13;

    /** Largest buffer to keep. */
    private static final int KEPT_BYTES = 1 << 20;

    /** Bytes that are written at a time. */
    private static final int SLICE_BYTES = 1 << 18;

    private final Session session;
    private final String name;
    private final Object lock = new Object();

    /** Commands without an answer, in the order of sending. */
    private final Queue<Sent> owed = new ConcurrentLinkedQueue<>();

    /** Completes with the connection, or empty if the pipeline is closed before it has one. */
    private final CompletableFuture<Optional<RespConnection>> connection =
            new CompletableFuture<>();

    // Guarded by the lock. The commands wait for the writer in the same order as in owed.
    private byte[] waiting = new byte[FIRST_BYTES];
    private int waitingLength;
    private @Nullable Sent firstWaiting;
    private boolean isWriterIdle;
    private @Nullable IOException end;

    /** Written by the thread that reads. */
    @Published private volatile Heard lastHeard = Heard.now(/* isAnswer= */ false);

    /** Time at which the node last took a slice of a long write. Written by the writer. */
    @Published private volatile long takenNanos = System.nanoTime();

    /** A call on this connection, and when it was sent. Other connections may carry it, too. */
    private record Sent(Call<?> call, long nanos) {}

    /**
     * A sign of life from the node.
     *
     * @param isAnswer false: the beginning of the connection
     */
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
     * Sends a command, or reports at once that the connection has ended.
     *
     * @param patienceNanos longest time to wait for room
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
            Thread.currentThread().interrupt(); // ends the wait for the answer, too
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
        byte[] written = new byte[FIRST_BYTES]; // swapped with the waiting one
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
     * Keeps a long write from counting as silence: the node cannot answer before it has the
     * command. Earlier commands without an answer get no more time by that.
     *
     * @param first of the commands that are being written
     */
    private void onSliceTaken(Sent first) {
        Sent oldest = owed.peek();
        if (oldest != null && oldest.nanos() - first.nanos() >= 0) {
            takenNanos = System.nanoTime();
        }
    }

    /**
     * On a busy machine, lets callers run whose answers have just come: the next write then takes
     * the commands of all. A lone caller would only lose time.
     *
     * @param first of the commands that were just written
     */
    @SuppressWarnings("ThreadPriorityCheck") // nothing but speed depends on the scheduler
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
            if (owed.remove(sent)) { // otherwise the connection has ended, and the call was moved
                session.onRefused(call, refusal);
            }
            return;
        }
        try {
            call.read(in);
        } catch (ProtocolException e) {
            session.onUnreadable(call, e); // another node would not help
            throw e;
        }
        if (owed.remove(sent)) {
            session.onAnswered(call);
        }
    }

    /** The reason why a transaction was refused: its error begins with a code of its own. */
    private static String withoutAbort(String refusal) {
        return refusal.startsWith(ABORTED) ? refusal.substring(ABORTED.length()) : refusal;
    }

    /** Closes the connection; its calls are repeated elsewhere. */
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

    /** Time for which the first command without an answer has waited. */
    long oldestNanos(long now) {
        Sent oldest = owed.peek();
        return oldest == null ? 0 : now - oldest.nanos();
    }

    /**
     * Appends behind the first command without an answer, if they are of other partition keys. Each
     * is returned once, and stays here, too: its answer will come.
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
                call.mayBeDone = true; // a refusal of one copy says nothing of the other
                heldUp.add(call);
            }
        }
        return heldUp;
    }

    /** Whether the connection has worked before and is silent now, as if it had been dropped. */
    boolean isSilent() {
        Sent oldest = owed.peek();
        Heard heard = lastHeard;
        // Idle connections are dropped without a word; amid work the node is more likely busy.
        boolean wasIdle = oldest != null && oldest.nanos() - heard.nanos() > 0;
        return heard.isAnswer()
                && silentNanos(System.nanoTime()) > (wasIdle ? Calls.SILENCE_NANOS : BUSY_NANOS);
    }

    /**
     * Calls without an answer that may be made twice. Each is returned once and stays here, too.
     */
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

    /** Time for which the node has owed answers without giving any. */
    long silentNanos(long now) {
        return Math.min(oldestNanos(now), Math.min(now - lastHeard.nanos(), now - takenNanos));
    }

    /** Ends calls that have waited too long. Their answers are still read from the connection. */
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
