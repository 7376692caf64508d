package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jgroups.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Link between this node and one process of another one. It has a thread that sends, so that a node
 * that does not read holds up only itself. The calling thread writes by itself to a node that was
 * heard just now: waking the sender would cost more.
 *
 * <p>Both sides send their hello until the other one has answered it, and before any message.
 */
final class PeerLink {
    /** Environment of a link. */
    interface Owner {
        /** Latest hello of this node. */
        Hello hello();

        /** Whether there is a connection: {@link #send} does not have to wait for one. */
        boolean isConnected(PeerLink link);

        /** Sends a frame and returns when it was written, or got lost. */
        void send(PeerLink link, byte[] array, int length);

        /** Takes a hello that is new; false if this process does not count as the node. */
        boolean onHello(PeerLink link, byte[] hello);

        void onMessage(PeerLink link, byte[] message);
    }

    /**
     * Description that a node sends of itself.
     *
     * @param number 1 for the first one, 0 if there was none
     */
    record Hello(int number, byte[] content) {
        static final Hello NONE = new Hello(0, new byte[0]);
    }

    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

    /** Time between two attempts to send a hello. */
    private static final long REPETITION_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Whether this thread is reading a socket. It does not write: two nodes that each wait for the
     * other one to read would do so for ever.
     */
    private static final ThreadLocal<Boolean> RECEIVES = ThreadLocal.withInitial(() -> false);

    /** Length of the messages that are sent before a hello has its turn again. */
    private static final long MAX_BYTES_AT_A_TIME = 1 << 20;

    private final Address address;
    private final PeerId id;
    private final Owner owner;
    private final Outbox outbox = new Outbox();
    private final SendBuffer buffer = new SendBuffer(System.nanoTime());

    /** Guards {@link #writer}; held from the moment that messages leave the outbox. */
    private final ReentrantLock writing = new ReentrantLock();

    private final FrameWriter writer;
    private final FrameReader reader = new FrameReader(new Incoming());
    private final Thread sender;
    @Published private volatile boolean finishing;
    @Published private volatile boolean closed;

    /** Number of the last hello that came from the other side. */
    @Published private volatile int received;

    /** Number of the last hello that the other side has got. */
    @Published private volatile int heard;

    @Published private volatile boolean helloDue = true;
    @Published private volatile boolean answerDue;
    private long lastHelloNanos;
    private boolean complained;

    /** Creates a link that does nothing before {@link #start}. */
    PeerLink(Address address, PeerId id, Owner owner) {
        this.address = address;
        this.id = id;
        this.owner = owner;
        this.writer = new FrameWriter(this::write);
        this.sender =
                Thread.ofPlatform()
                        .daemon()
                        .name("sierra-to-node-" + id.node())
                        .unstarted(this::sendUntilClosed);
    }

    private void write(byte[] frame, int length) {
        buffer.onWritten(length, System.nanoTime());
        owner.send(this, frame, length);
    }

    /** Begins to send the hello. */
    void start() {
        sender.start();
    }

    Address address() {
        return address;
    }

    PeerId id() {
        return id;
    }

    /** Whether it has counted as its node, and may still do. */
    boolean hasSaidHello() {
        return received != 0;
    }

    /** Sends a message or queues it; false if too many wait. Any thread. */
    boolean offer(byte[] message) {
        boolean isTaken = outbox.offer(message);
        if (isTaken && !SendRound.keeps(this)) {
            push();
        }
        return isTaken;
    }

    /** Writes what waits if that cannot take long, else has the sender do so. Any thread. */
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
        return buffer.takesAtOnce(lengthBytes, System.nanoTime())
                && heard == owner.hello().number()
                && !RECEIVES.get()
                && owner.isConnected(this);
    }

    /** Sends the hello of this node, which has changed. Any thread. */
    void tellHello() {
        helloDue = true;
        LockSupport.unpark(sender);
    }

    /** Sends waiting messages before it closes, but takes no longer than this. */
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

    /** Closes the link, and forgets waiting messages. */
    void close() {
        closed = true;
        LockSupport.unpark(sender);
    }

    boolean isClosed() {
        return closed;
    }

    private void sendUntilClosed() {
        while (!closed) {
            if (sendWhatIsDue()) {
                continue;
            }
            if (finishing) {
                return;
            }
            outbox.await(REPETITION_NANOS);
        }
    }

    /** Returns whether there were messages. */
    private boolean sendWhatIsDue() {
        writing.lock();
        try {
            tellWhatIsDue();
            return sendWaiting(MAX_BYTES_AT_A_TIME);
        } finally {
            writing.unlock();
        }
    }

    private void tellWhatIsDue() {
        boolean due = helloDue || System.nanoTime() - lastHelloNanos > REPETITION_NANOS;
        if (due && heard != owner.hello().number()) {
            helloDue = false;
            answerDue = false;
            lastHelloNanos = System.nanoTime();
            Hello hello = owner.hello();
            writer.hello(hello.number(), received, hello.content());
        } else if (answerDue) {
            answerDue = false;
            writer.heard(received);
        }
    }

    /** Sends about so much at most; returns whether there was anything. */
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

    /** Whether there was no warning about the other side yet. Only within {@link #receive}. */
    boolean isFirstComplaint() {
        boolean first = !complained;
        complained = true;
        return first;
    }

    /** Takes a frame of the other side. Called by several threads only while connections change. */
    synchronized void receive(byte[] array, int offset, int length) {
        buffer.onHeard(System.nanoTime());
        RECEIVES.set(true);
        try {
            if (!reader.read(array, offset, length) && isFirstComplaint()) {
                LOG.warn(
                        "dropped a corrupt message from node {}; further ones will not be logged",
                        id.node());
            }
        } finally {
            RECEIVES.set(false);
        }
    }

    private final class Incoming implements FrameReader.Handler {
        @Override
        public void onHello(int number, int heardThere, byte[] hello) {
            heard = heardThere;
            helloDue = true; // if the other side lacks the last one; goes ahead of any message
            if (number > received) {
                if (!owner.onHello(PeerLink.this, hello)) {
                    return; // it will ask again
                }
                received = number;
            }
            answerDue = true;
            LockSupport.unpark(sender);
        }

        @Override
        public void onHeard(int number) {
            heard = number;
        }

        @Override
        public void onMessage(byte[] message) {
            if (received != 0) {
                owner.onMessage(PeerLink.this, message);
            }
        }
    }
}
