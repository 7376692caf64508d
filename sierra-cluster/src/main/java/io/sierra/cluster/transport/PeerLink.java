package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.OffHeapBytes;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jgroups.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The link to one process of another node. Each link has its own sender thread, so a node that
 * stops reading blocks only its own link. To save a wake-up, callers write directly if the peer
 * responded recently. Each side sends its handshake before any message, and until acknowledged.
 */
final class PeerLink {
    /** The services that a link needs from the transport. */
    interface Owner {
        Hello handshake();

        /** Returns true if a connection is open, so that {@link #send} need not wait for one. */
        boolean isConnected(PeerLink link);

        /** Sends a frame, and returns once it has been written or dropped. */
        void send(PeerLink link, byte[] array, int length);

        /** Handles a new handshake; returns false if the link is closed. */
        boolean onHandshake(PeerLink link, byte[] hello);

        void onMessage(PeerLink link, byte[] message);

        void onLargeMessage(PeerLink link, OffHeapBytes message);
    }

    /** A node's handshake, numbered from 1; number 0 means that there is none yet. */
    record Hello(int number, byte[] content) {
        static final Hello NONE = new Hello(0, new byte[0]);
    }

    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

    /**
     * Interval at which an unacknowledged handshake is resent, and an unused link sends a
     * keepalive.
     */
    private static final long RESEND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Whether the current thread reads a socket, and so must not write, to avoid deadlock. */
    private static final ThreadLocal<Boolean> IS_RECEIVING = ThreadLocal.withInitial(() -> false);

    /** Maximum bytes of messages to send before checking for a due handshake. */
    private static final long MAX_BYTES_AT_A_TIME = 1 << 20;

    private final Address address;
    private final PeerId id;
    private final Owner owner;
    private final PeerOutbox outbox = new PeerOutbox();
    private final Runnable push = this::push;
    private final SendBufferEstimator buffer = new SendBufferEstimator(System.nanoTime());

    /** Guards {@link #writer}; held from the moment that messages leave the outbox. */
    private final ReentrantLock writing = new ReentrantLock();

    private final PeerFrameWriter writer;
    private final PeerFrameReader reader;
    private final Thread sender;
    @Published private volatile boolean finishing;
    @Published private volatile boolean closed;

    /** Number of the last handshake received from the peer. */
    @Published private volatile int received;

    /** Number of the last handshake that the peer has acknowledged. */
    @Published private volatile int acknowledged;

    @Published private volatile boolean helloDue = true;
    @Published private volatile boolean answerDue;
    private long lastHelloNanos;
    private long lastWriteNanos = System.nanoTime();
    private boolean hasWarned;

    PeerLink(Address address, PeerId id, Owner owner, ReceiveBufferLimiter buffers) {
        this.address = address;
        this.id = id;
        this.owner = owner;
        this.writer = new PeerFrameWriter(this::write);
        this.reader = new PeerFrameReader(new IncomingHandler(), buffers);
        this.sender =
                Thread.ofPlatform()
                        .daemon()
                        .name("sierra-to-node-" + id.node())
                        .unstarted(this::runSender);
    }

    private void write(byte[] frame, int length) {
        lastWriteNanos = System.nanoTime();
        buffer.onWritten(length, lastWriteNanos);
        owner.send(this, frame, length);
    }

    /** Starts the sender thread, which first sends the handshake. */
    void start() {
        sender.start();
    }

    Address address() {
        return address;
    }

    PeerId id() {
        return id;
    }

    /** Returns true if no frame has arrived for the given time. */
    boolean isSilentFor(Duration time) {
        return buffer.silenceNanos(System.nanoTime()) > time.toNanos();
    }

    /** Sends or queues a message; returns false if the outbox is full. Thread-safe. */
    boolean offer(byte[] message) {
        boolean isTaken = outbox.offer(message);
        if (isTaken && !PerThreadBatch.defer(push)) {
            push();
        }
        return isTaken;
    }

    /** Queues a message for the sender thread; returns false if it was dropped. Thread-safe. */
    boolean offer(StreamedMessage message) {
        boolean isTaken = outbox.offer(message);
        outbox.wake();
        return isTaken;
    }

    /** Writes queued messages now if that cannot block, and else wakes the sender. Thread-safe. */
    void push() {
        long lengthBytes = outbox.lengthBytes();
        if (isReadyFor(lengthBytes) && writing.tryLock()) {
            try {
                var _ = sendWaiting(lengthBytes);
            } finally {
                writing.unlock();
            }
        }
        if (!outbox.isEmpty()) {
            outbox.wake();
        }
    }

    private boolean isReadyFor(long lengthBytes) {
        return buffer.canWriteNow(lengthBytes, System.nanoTime())
                && acknowledged == owner.handshake().number()
                && !IS_RECEIVING.get()
                && owner.isConnected(this);
    }

    /** Schedules the sending of this node's changed handshake. Thread-safe. */
    void resendHello() {
        helloDue = true;
        LockSupport.unpark(sender);
    }

    /** Sends the queued messages for at most {@code timeout}, then closes the link. */
    void finish(Duration timeout) {
        finishing = true;
        LockSupport.unpark(sender);
        try {
            var _ = sender.join(timeout);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        close();
    }

    /** Closes the link and discards queued messages. */
    void close() {
        closed = true;
        LockSupport.unpark(sender);
    }

    boolean isClosed() {
        return closed;
    }

    private void runSender() {
        try {
            sendUntilClosed();
        } finally {
            freeMessages();
        }
    }

    private void freeMessages() {
        outbox.close();
        synchronized (this) {
            reader.close();
        }
    }

    private void sendUntilClosed() {
        while (!closed) {
            if (sendWhatIsDue()) {
                continue;
            }
            if (finishing) {
                return;
            }
            outbox.await(RESEND_NANOS);
        }
    }

    /** Sends any due handshake and queued messages; returns true if there were messages. */
    private boolean sendWhatIsDue() {
        writing.lock();
        try {
            sendHandshakeIfDue();
            return sendStreamed() || sendWaiting(MAX_BYTES_AT_A_TIME);
        } finally {
            writing.unlock();
        }
    }

    /**
     * Sends the next streamed message, after all earlier messages; returns false if there is none.
     */
    private boolean sendStreamed() {
        StreamedMessage message = outbox.pollStreamed();
        if (message == null) {
            return false;
        }
        try (message) {
            var _ = sendWaiting(outbox.lengthBytes());
            writer.stream(message, outbox::pollUpTo);
        } catch (IOException e) {
            LOG.debug("dropped a large message to node {}: {}", id.node(), e.toString());
        }
        return true;
    }

    private void sendHandshakeIfDue() {
        boolean due = helloDue || System.nanoTime() - lastHelloNanos > RESEND_NANOS;
        if (due && acknowledged != owner.handshake().number()) {
            helloDue = false;
            answerDue = false;
            lastHelloNanos = System.nanoTime();
            Hello hello = owner.handshake();
            writer.hello(hello.number(), received, hello.content());
        } else if (answerDue || System.nanoTime() - lastWriteNanos >= RESEND_NANOS) {
            answerDue = false;
            writer.heard(received);
        }
    }

    /** Sends up to about {@code maxBytes} of messages; returns true if any were sent. */
    private boolean sendWaiting(long maxBytes) {
        boolean isAny = false;
        for (long left = maxBytes; left > 0 && !closed; ) {
            byte[] message = outbox.poll();
            if (message == null) {
                break;
            }
            writer.message(message);
            left -= message.length + 1L;
            isAny = true;
        }
        writer.flush();
        return isAny;
    }

    /** Returns true only once, to log a single warning per peer. Call within {@link #receive}. */
    private boolean isFirstWarning() {
        boolean first = !hasWarned;
        hasWarned = true;
        return first;
    }

    /** Handles a frame from the peer. Contended only while connections are being replaced. */
    synchronized void receive(byte[] array, int offset, int length) {
        buffer.onHeard(System.nanoTime());
        IS_RECEIVING.set(true);
        try {
            if (!reader.read(array, offset, length) && isFirstWarning()) {
                LOG.warn(
                        "dropped a corrupt message from node {}; further ones will not be logged",
                        id.node());
            }
        } finally {
            IS_RECEIVING.set(false);
        }
    }

    private final class IncomingHandler implements PeerFrameReader.Handler {
        @Override
        public void onHandshake(int number, int heardThere, byte[] hello) {
            acknowledged = heardThere;
            helloDue = true; // resend, ahead of any message, if the peer lacks the latest
            if (number > received) {
                if (!owner.onHandshake(PeerLink.this, hello)) {
                    return; // the peer will resend it
                }
                received = number;
            }
            answerDue = true;
            LockSupport.unpark(sender);
        }

        @Override
        public void onHandshakeAcknowledged(int number) {
            acknowledged = number;
        }

        @Override
        public void onMessage(byte[] message) {
            if (received != 0) {
                owner.onMessage(PeerLink.this, message);
            }
        }

        @Override
        public void onLargeMessage(OffHeapBytes message) {
            if (received != 0) {
                owner.onLargeMessage(PeerLink.this, message);
            } else {
                message.close();
            }
        }
    }
}
