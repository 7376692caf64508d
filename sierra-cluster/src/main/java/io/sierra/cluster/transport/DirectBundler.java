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
 * Writes messages to the sockets. Messages of links are packed already, and the link's own thread
 * writes them: a node that does not read holds it up, and it takes no more.
 *
 * <p>Messages of JGroups itself have a lane for each node, those to all nodes included. JGroups'
 * own bundlers send these one after the other, and cannot exclude a frozen node whose buffers are
 * full: the news does not get past it.
 */
final class DirectBundler extends BaseBundler {
    private static final Logger LOG = LoggerFactory.getLogger(DirectBundler.class);

    /** Maximum number of frames in a lane. Only a node that is about to be excluded has so many. */
    private static final int MAX_WAITING = 10_000;

    private final ThreadLocal<ByteArrayDataOutputStream> buffers =
            ThreadLocal.withInitial(() -> new ByteArrayDataOutputStream(getMaxSize()));

    private final Map<Address, Lane> lanes = new ConcurrentHashMap<>();
    private final ExecutorService threads =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("sierra-jgroups-", 0).factory());

    /**
     * Marks a message that the calling thread shall write. It may get lost if its connection
     * breaks. Its array may be used again afterwards.
     */
    static Message direct(Message message) {
        return message.setFlag(
                Message.Flag.DONT_BUNDLE, Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC);
    }

    /** Whether a message was marked so, here or at its sender. */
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
            lane(destination).add(serialized(message));
        }
    }

    private void sendToAll(Message message) throws IOException {
        if (members != null) {
            ByteArray frame = serialized(message);
            for (Address member : members) {
                if (!isThisNode(member)) {
                    lane(member).add(frame);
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

    private Lane lane(Address destination) {
        return lanes.computeIfAbsent(destination, Lane::new);
    }

    @Override
    public void viewChange(View view) {
        super.viewChange(view);
        lanes.values().removeIf(lane -> lane.isIdle() && !view.containsMember(lane.destination));
    }

    @Override
    public void stop() {
        threads.shutdown();
    }

    /** Frames for one destination. They have a thread while there are any. */
    private final class Lane implements Runnable {
        private final Address destination;
        private final Queue<ByteArray> frames = new ConcurrentLinkedQueue<>();
        private final AtomicInteger waiting = new AtomicInteger();
        private boolean toldOfKey;

        private Lane(Address destination) {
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
                    tellOfKey(e);
                } catch (Exception e) {
                    LOG.debug("nothing gets to {}: {}", destination, e.toString());
                }
            } while (waiting.decrementAndGet() > 0);
        }

        private void tellOfKey(SSLException problem) {
            if (!toldOfKey) {
                toldOfKey = true;
                LOG.warn(
                        "cannot send to {}; check that it has the same cluster key: {}",
                        destination,
                        problem.toString());
            }
        }
    }
}
