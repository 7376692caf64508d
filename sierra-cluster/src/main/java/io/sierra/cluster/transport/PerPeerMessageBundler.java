package io.sierra.cluster.transport;

import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.BaseBundler;
import org.jgroups.util.ByteArray;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A JGroups bundler in which an unresponsive node cannot block traffic to other nodes. A {@link
 * PeerLink} writes its already batched messages on its own thread, which gives back-pressure.
 *
 * <p>JGroups' own messages, including broadcasts, use one queue per destination. The standard
 * bundlers send sequentially, so a frozen node with full buffers blocks its own exclusion.
 */
final class PerPeerMessageBundler extends BaseBundler {
    private static final Logger LOG = LoggerFactory.getLogger(PerPeerMessageBundler.class);

    /** Maximum frames queued per destination, reached only for a node about to be excluded. */
    private static final int MAX_WAITING = 10_000;

    private final ThreadLocal<ByteArrayDataOutputStream> buffers =
            ThreadLocal.withInitial(() -> new ByteArrayDataOutputStream(getMaxSize()));

    private final Map<Address, DestinationQueue> queues = new ConcurrentHashMap<>();
    private final ExecutorService threads =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("sierra-jgroups-", 0).factory());

    /** Marks a message to be written immediately by the caller, without retransmission. */
    static Message direct(Message message) {
        return message.setFlag(
                Message.Flag.DONT_BUNDLE, Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC);
    }

    /** Returns true if this node or the sender marked the message with {@link #direct}. */
    static boolean isDirect(Message message) {
        return message.isFlagSet(Message.Flag.DONT_BUNDLE)
                && message.isFlagSet(Message.Flag.NO_RELIABILITY);
    }

    @Override
    public void send(Message message) throws Exception {
        Address destination = message.getDest();
        if (isDirect(message)) {
            ByteArrayDataOutputStream buffer = buffers.get();
            buffer.position(0);
            sendSingle(destination, message, buffer);
        } else if (destination == null) {
            sendToAll(message);
        } else if (isThisNode(destination)) {
            loopbackUnlessDontLoopbackIsSet(message);
        } else {
            queueFor(destination).add(serialized(message));
        }
    }

    private void sendToAll(Message message) throws IOException {
        if (members != null) {
            ByteArray frame = serialized(message);
            for (Address member : members) {
                if (!isThisNode(member)) {
                    queueFor(member).add(frame);
                }
            }
        }
        loopbackUnlessDontLoopbackIsSet(message);
    }

    private boolean isThisNode(Address address) {
        return address.equals(transport.getAddress())
                || address.equals(transport.localPhysicalAddress());
    }

    private static ByteArray serialized(Message message) throws IOException {
        ByteArrayDataOutputStream output = new ByteArrayDataOutputStream(message.size());
        Util.writeMessage(message, output, /* multicast= */ message.getDest() == null);
        return output.getBuffer();
    }

    private DestinationQueue queueFor(Address destination) {
        return queues.computeIfAbsent(destination, DestinationQueue::new);
    }

    @Override
    public void viewChange(View view) {
        super.viewChange(view);
        queues.values()
                .removeIf(queue -> queue.isIdle() && !view.containsMember(queue.destination));
    }

    @Override
    public void stop() {
        threads.shutdown();
    }

    /** The frames queued for one destination, which occupy a thread while any remain. */
    private final class DestinationQueue implements Runnable {
        private final Address destination;
        private final Queue<ByteArray> frames = new ConcurrentLinkedQueue<>();
        private final AtomicInteger waiting = new AtomicInteger();
        private String lastProblem = "";

        private DestinationQueue(Address destination) {
            this.destination = destination;
        }

        boolean isIdle() {
            return waiting.get() == 0;
        }

        void add(ByteArray frame) {
            if (waiting.get() < MAX_WAITING) {
                frames.add(frame);
                if (waiting.getAndIncrement() == 0) {
                    threads.execute(this);
                }
            }
        }

        @Override
        public void run() {
            do {
                ByteArray frame = frames.remove();
                try {
                    transport.doSend(
                            frame.getArray(), frame.getOffset(), frame.getLength(), destination);
                } catch (SSLException e) {
                    warnAboutHandshake(e);
                } catch (Exception e) {
                    LOG.debug(
                            "failed to send a cluster message to {}: {}",
                            destination,
                            e.toString());
                }
            } while (waiting.decrementAndGet() > 0);
        }

        private void warnAboutHandshake(SSLException failure) {
            String problem = ClusterKeyFile.explain(failure);
            if (!problem.equals(lastProblem)) {
                lastProblem = problem;
                LOG.warn("cannot send to {}: {}: {}", destination, problem, failure.toString());
            }
        }
    }
}
